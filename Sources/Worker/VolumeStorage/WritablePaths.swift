import ClusterModel
import Foundation
import Synchronization
import SystemPackage

/// The host directories that containers have ever had write access to. All calls block.
///
/// A container may have put a symbolic link anywhere in such a directory (CVE-2017-1002101), and the link outlasts the
/// container. So the list is stored in a file, and a link inside a listed directory is followed only if its target is
/// inside that directory too.
struct WritablePaths: Sendable {
  private struct Stored: Codable, Equatable {
    /// The writable directories with their links resolved, the oldest first.
    var directories: [String] = []
    /// Maps each mount source that contains links to its resolved path, as recorded before any container could have
    /// made the links. That path stays allowed even if containers later get write access to a link's directory.
    var targets: [String: String] = [:]
  }

  /// The maximum number of entries in `directories` and in `targets`. Only an administrator can add an entry.
  private static let mostEntries = 4096
  /// Directories that are never listed as writable. They contain system links that point elsewhere, and a container
  /// that can write to them effectively has root on the node anyway.
  private static let systemDirectories = [
    "/", "/bin", "/etc", "/home", "/lib", "/root", "/run", "/sbin", "/usr", "/var",
  ]
  private static let kernelTrees = ["/dev", "/proc", "/sys"]
  private static let updates = Mutex(())

  let directories: VolumeDirectories

  private var file: String { "\(directories.notesRoot)/writable-paths.json" }
  private var stored: Stored { Stored.decoded(fromFile: file) ?? Stored() }

  /// Records a directory as writable. Does nothing for a file, or for a path that does not exist.
  func add(_ source: String) throws {
    let path = try resolve(source, to: "mount").path
    let isKernels = Self.kernelTrees.contains(where: path.isWithin) && !path.isWithin("/dev/shm")
    guard fileType(of: path) == S_IFDIR, !Self.systemDirectories.contains(path), !isKernels else { return }
    try update { stored in
      if stored.directories.contains(path) { return }
      stored.directories = (stored.directories + [path]).suffix(Self.mostEntries)
    }
  }

  /// Remembers the result of `resolve` for a source that is being mounted.
  func noteTarget(_ target: String, of source: String) throws {
    if target == source.normalisedPath { return }
    try update { if $0.targets.count < Self.mostEntries { $0.targets[source.normalisedPath] = target } }
  }

  private func update(_ change: (inout Stored) -> Void) throws {
    try Self.updates.withLock { _ in
      let old = stored
      var new = old
      change(&new)
      if new == old { return }
      try createDirectories(directories.notesRoot, mode: 0o700)
      try replaceFile(file, with: JSONEncoder().encode(new))
    }
  }

  /// Follows the links of a path, as far as it exists.
  /// - Parameters:
  ///   - verb: for the error, such as `mount`.
  ///   - others: further writable directories, with their links resolved.
  /// - Returns: the path without links, and whether a container could redirect the given path.
  /// - Throws: `failedPrecondition` if a link leads out of a writable directory.
  func resolve(
    _ path: String, to verb: String, alsoWritable others: [String] = []
  ) throws(WarrenError) -> (path: String, isExposed: Bool) {
    let stored = stored
    guard let resolved = ResolvedPath(FilePath(path)) else {
      throw WarrenError(
        .failedPrecondition, "cannot \(verb) \(path); its links form a loop or too long a path; remove one")
    }
    // The directories above a searched one were searched too, so this finds every writable directory on the way.
    let roots = (stored.directories + others).map { FilePath($0) }.filter(Set(resolved.searched).contains)
    let isExposed = !roots.isEmpty
    let target = resolved.path
    // Refuse a path that is not UTF-8. Converting it to a `String` would change it into a path that was not checked.
    if isExposed, String(validating: target) == nil {
      throw WarrenError(
        .failedPrecondition, "cannot \(verb) \(path); it leads to a name that is not UTF-8; rename that")
    }
    if stored.targets[path.normalisedPath] == target.string { return (target.string, isExposed) }
    for root in roots where !target.starts(with: root) {
      guard let link = resolved.links.first(where: { $0.removingLastComponent().starts(with: root) }) else { continue }
      throw WarrenError(
        .failedPrecondition,
        "cannot \(verb) \(path); the link \(link.string.quoted) leads out of \(root), where a container could have "
          + "made it; if the link is yours, mount its target in its place")
    }
    return (target.string, isExposed)
  }
}
