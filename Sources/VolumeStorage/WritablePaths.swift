import ClusterModel
import Foundation
import Synchronization
import SystemPackage

/// The directories of the node that containers have been able to write to. All calls block.
///
/// A container may have put a symbolic link anywhere in such a directory (CVE-2017-1002101), and the link outlasts the
/// container. So the list is a file, and a link in one of its directories is followed only if it stays inside.
struct WritablePaths: Sendable {
  /// The oldest are forgotten. Only an administrator can add one.
  private static let mostPaths = 4096
  /// As in path_resolution(7).
  private static let mostLinks = 40
  /// A container that writes to one of these is root on the node anyway, and the system's own links lead out of them.
  private static let systemDirectories = ["/bin", "/etc", "/home", "/lib", "/root", "/sbin", "/usr", "/var"]
  private static let updates = Mutex(())

  let directories: VolumeDirectories

  private var file: String { "\(directories.notesRoot)/writable-paths.json" }

  /// The directories, without links.
  func all() -> [String] { [String].decoded(fromFile: file) ?? [] }

  /// Does nothing for a file, or for a path that does not exist.
  func add(_ source: String) throws {
    let path = try Self.resolve(source, to: "mount", writable: all()).path
    guard fileType(of: path) == S_IFDIR, !Self.systemDirectories.contains(path),
      Mount(kind: .bind, source: path, target: path).dataPath != nil
    else { return }
    try Self.updates.withLock { _ in
      let known = all()
      if known.contains(path) { return }
      try createDirectories(directories.notesRoot, mode: 0o700)
      try replaceFile(file, with: JSONEncoder().encode(Array((known + [path]).suffix(Self.mostPaths))))
    }
  }

  /// Follows the links of a path, as far as it exists.
  /// - Parameters:
  ///   - writable: the directories in which a link may be a container's, without links.
  ///   - verb: for the error, such as `mount`.
  /// - Returns: the path without links, and whether a container could change where the given one leads.
  /// - Throws: `failedPrecondition` if a link leads out of such a directory.
  static func resolve(
    _ path: String, to verb: String, writable: [String]
  ) throws(WarrenError) -> (path: String, isExposed: Bool) {
    var rest = Array(FilePath(path).components)[...]
    var current = FilePath("/")
    var links: [FilePath] = []
    var isExposed = false
    let roots = writable.map { FilePath($0) }
    while let part = rest.popFirst() {
      if roots.contains(where: current.starts(with:)) { isExposed = true }
      let next = current.appending(part).lexicallyNormalized()
      guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: next.string) else {
        current = next
        continue
      }
      guard links.count < mostLinks else {
        throw WarrenError(.failedPrecondition, "cannot \(verb) \(path); its links form a loop; remove one of them")
      }
      links.append(next)
      if FilePath(target).isAbsolute { current = "/" }
      rest.insert(contentsOf: FilePath(target).components, at: rest.startIndex)
    }
    for root in roots where !current.starts(with: root) {
      guard let link = links.first(where: { $0.removingLastComponent().starts(with: root) }) else { continue }
      throw WarrenError(
        .failedPrecondition,
        "cannot \(verb) \(path); the link \(link.string.quoted) leads out of \(root), where a container could have "
          + "made it; if the link is yours, mount its target in its place")
    }
    return (current.string, isExposed)
  }
}
