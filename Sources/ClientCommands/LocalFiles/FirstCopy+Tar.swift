import Manifests

extension FirstCopy {
  /// For a tar that writes the archive to this file, or to standard output for `-`.
  func tarArguments(writingTo archive: String) -> [String] {
    let follow = members.contains { "/\($0)".hasSuffix("/.") } ? [] : ["--dereference"]
    return ["-C", directory, "-cf", archive] + follow + excluded.map { "--exclude=\($0)" } + ["--"] + members
  }

  /// A shell command that imports the same files, whatever their size.
  var importCommand: String {
    "tar \(tarArguments(writingTo: "-").map(\.shellWord).joined(separator: " ")) | warren volume import \(volume) -"
  }
}

extension String {
  var shellWord: String {
    allSatisfy { $0.isLetter || $0.isNumber || "./_-=".contains($0) } ? self : "'\(replacing("'", with: "'\\''"))'"
  }
}
