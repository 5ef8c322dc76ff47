package enum DiskUsage {
  /// The disk space that a file or a tree uses. Files that are deleted during the measurement are not counted.
  package static func bytes(of path: String) async throws -> Int64? {
    let arguments = ["--summarize", "--block-size=1", "--", path]
    let text = try await Program.text("du", arguments, to: "measure \(path)", tolerating: 1)
    return Int64(text.prefix(while: \.isNumber))
  }

  /// Whether the path is an empty file, or a directory tree that contains no files.
  package static func isEmpty(_ path: String) async throws -> Bool {
    let isContent = ["!", "-type", "d", "!", "(", "-samefile", path, "-empty", ")"]
    let arguments = [path, "-ignore_readdir_race"] + isContent + ["-print", "-quit"]
    return try await Program.text("find", arguments, to: "search \(path) for files").isEmpty
  }
}
