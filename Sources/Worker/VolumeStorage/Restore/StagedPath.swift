import CLinux
import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// Restored files that are staged to replace a path. They are on the same file system as the path. All calls block.
///
///     .warren-restore-ID/new/       the restored entries, which will be moved into `directory`
///     .warren-restore-ID/old/       the entries that were moved out of `directory`
///     .warren-restore-ID/incoming/  the name of `new` after all old entries have been moved out
///
/// Every step is a rename. These names show how far the replacement got, so it can be undone after a crash.
struct StagedPath: Codable, Sendable {
  static let prefix = ".warren-restore-"

  /// Whether this names a staging directory. The id's length is checked too, since a user's file may have the prefix.
  static func isStaging(_ name: RawPath) -> Bool {
    name.count == prefix.utf8.count + VolumeID.randomLength && name.starts(with: prefix.utf8)
  }

  let id: String
  /// The path to replace, with its links resolved.
  let path: String
  /// Whether the path is a mount point. A mount point cannot be renamed, so its entries are replaced instead.
  let isMountPoint: Bool
  /// Whether the replaced path goes to the trash even if it is empty, so that a rollback can be undone.
  var keepsEmpty: Bool?

  var name: String { FilePath(path).lastComponent?.string ?? "" }
  var directory: String { isMountPoint ? path : FilePath(path).removingLastComponent().string }
  var work: String { "\(directory)/\(Self.prefix)\(id)".normalisedPath }
  var new: String { "\(work)/new" }
  var old: String { "\(work)/old" }
  private var incoming: String { "\(work)/incoming" }

  /// Moves the restored directory or file at `fetched` into the staging directory `new`.
  func take(_ fetched: String) throws {
    if !isMountPoint { try checked(mkdir(new, 0o700)) }
    try checked(rename(fetched, isMountPoint ? new : "\(new)/\(name)"))
    try checked(mkdir(old, 0o755))
    if isMountPoint { try Self.copyAttributes(of: path, to: old) }
  }

  func install() throws {
    try checked(access(new, F_OK))
    try moveEntries(of: directory, to: old)
    try mark(new, as: incoming)
    try moveEntries(of: incoming, to: directory)
    if isMountPoint { try Self.copyAttributes(of: incoming, to: path) }
    try VolumeDirectories.syncBlocking([directory])
  }

  func undo() throws {
    if access(incoming, F_OK) == 0 {
      try moveEntries(of: directory, to: incoming)
      if isMountPoint { try Self.copyAttributes(of: old, to: path) }
      try mark(incoming, as: new)
    }
    if access(old, F_OK) == 0 { try moveEntries(of: old, to: directory) }
  }

  private func mark(_ source: String, as target: String) throws {
    try checked(rename(source, target))
    try VolumeDirectories.syncBlocking([work])
  }

  private func moveEntries(of source: String, to target: String) throws {
    let from = try checked(open(source, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC))
    defer { close(from) }
    let to = try checked(open(target, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC))
    defer { close(to) }
    for entry in isMountPoint ? try Self.entries(of: source) : [Array(name.utf8CString)] {
      if renameat(from, entry, to, entry) != 0, errno != ENOENT { throw Errno(rawValue: errno) }
    }
    try checked(fsync(to))
    try checked(fsync(from))
  }

  /// A directory's entries except `lost+found` and staging directories, as C strings: a name need not be UTF-8.
  static func entries(of path: String) throws -> [[CChar]] {
    try Inode.names(in: path).filter { $0.text != "lost+found" && !isStaging($0) }.map(\.cString)
  }

  /// Copies the owner, the mode and the extended attributes.
  static func copyAttributes(of source: String, to target: String) throws {
    var file = clinux_file()
    guard clinux_lstat(source, &file) else { throw Errno(rawValue: errno) }
    try checked(chown(target, file.uid, file.gid))
    for name in attributeNames(of: target) { lremovexattr(target, name) }
    var value = [UInt8](repeating: 0, count: 1 << 16)
    for name in attributeNames(of: source) {
      let size = lgetxattr(source, name, &value, value.count)
      guard size >= 0, lsetxattr(target, name, value, size, 0) == 0 else { throw Errno(rawValue: errno) }
    }
    try checked(chmod(target, file.mode & 0o7777))
  }

  private static func attributeNames(of path: String) -> [[CChar]] {
    var names = [CChar](repeating: 0, count: 1 << 16)
    let size = llistxattr(path, &names, names.count)
    return names.prefix(max(size, 0)).split(separator: 0).map { Array($0) + [0] }
  }
}
