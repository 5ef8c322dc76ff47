import CLinux
import ClusterModel
import FileCopy
import Foundation

/// A directory that tar has just unpacked into, before it becomes a volume's data.
struct UnpackedArchive {
  let directory: String
  let summary: TarScanner.Summary

  /// Strips leading directories, and sets the top directory's owner and mode.
  /// - Parameters:
  ///   - count: as for tar's `--strip-components`, which counts `./` as a component.
  ///   - replaced: the directory that this one replaces.
  /// - Returns: remarks for the user.
  func arrange(stripping count: Int, replacing replaced: String?) throws -> [String] {
    let dots = summary.hasDotPrefix ? 1 : 0
    let levels = max(count - dots, 0)
    for _ in 0..<levels { try stripTop(count) }
    let names = try firstNames(2, in: directory)
    if names.isEmpty, count > 0 { throw Self.nothingLeft(count) }
    let hasTop = summary.depths.contains(levels)
    if !hasTop { try copyOwnerAndMode(from: replaced) }
    guard let name = names.first else { return ["the archive holds no files, so the volume is empty"] }
    guard names.count == 1, name != "lost+found", Self.isDirectory("\(directory)/\(name)") else { return [] }
    // Do not warn if the replaced volume has this directory too: the archive is probably an export of that volume.
    if hasTop, let replaced, Self.isDirectory("\(replaced)/\(name)") { return [] }
    let chain = try enclosingDirectories()
    if chain.isEmpty { return [] }
    return [
      "everything is in the directory \(chain.joined(separator: "/").quoted) of the volume; if its files belong at "
        + "the top, import again with --replace --strip-components \(dots + levels + chain.count)"
    ]
  }

  /// The chain of directories that contains everything in the archive: `["a", "b"]` if all files are under `a/b`. An
  /// empty directory is left out, because it cannot be stripped.
  private func enclosingDirectories() throws -> [String] {
    var chain: [String] = []
    var path = directory
    var names = try firstNames(2, in: path)
    while names.count == 1, let name = names.first, Self.isDirectory("\(path)/\(name)") {
      path += "/\(name)"
      names = try firstNames(2, in: path)
      if !names.isEmpty { chain.append(name) }
    }
    return chain
  }

  /// Strips one directory level by renaming. tar's own `--strip-components` is not used, because it silently drops
  /// files, merges directories, and loses the root's owner.
  private func stripTop(_ count: Int) throws {
    let names = try firstNames(2, in: directory).sorted()
    guard let name = names.first else { throw Self.nothingLeft(count) }
    let advice = "use a smaller number, or leave the option out"
    if let file = names.first(where: { !Self.isDirectory("\(directory)/\($0)") }) {
      throw WarrenError.badArchive("has \(file.quoted), which --strip-components \(count) would drop", advice)
    }
    guard names.count == 1 else {
      let both = names.map(\.quoted).joined(separator: " and ")
      throw WarrenError.badArchive("has \(both), which --strip-components \(count) would merge", advice)
    }
    let aside = "\(directory).stripped"
    guard rename("\(directory)/\(name)", aside) == 0, rename(aside, directory) == 0 else { throw POSIXError.last }
  }

  private func copyOwnerAndMode(from replaced: String?) throws {
    var old = clinux_file()
    guard let replaced, clinux_stat(replaced, &old) else { return }
    guard chown(directory, old.uid, old.gid) == 0, chmod(directory, old.mode & 0o7777) == 0 else {
      throw POSIXError.last
    }
  }

  /// Whether the path is a real directory. A link does not count, because it could lead out of the volume.
  private static func isDirectory(_ path: String) -> Bool { fileType(of: path) == S_IFDIR }

  private static func nothingLeft(_ count: Int) -> WarrenError {
    .badArchive("has nothing left after --strip-components \(count)", "use a smaller number, or leave the option out")
  }
}

extension WarrenError {
  fileprivate static func badArchive(_ problem: String, _ advice: String) -> WarrenError {
    ArchiveUse.volumeImport.badArchive(problem, advice)
  }
}
