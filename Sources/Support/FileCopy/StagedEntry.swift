import Glibc
import SystemPackage

/// A new entry under a temporary name, so that a failed copy leaves the existing entry intact.
final class StagedEntry: Sendable {
  let directory: Inode
  let temporary = RawPath(".warren-cp-\(UInt64.random(in: 0 ... .max))".utf8)
  private let name: RawPath
  /// Whether an entry of this name exists. The new content must then be on the disk before `commit`, or a power cut
  /// could lose both the old file and the new one.
  let replaces: Bool

  init(_ name: RawPath, in directory: Inode) throws {
    let old = try directory.entry(name)
    if old?.kind == .directory { throw Errno.isDirectory }
    if old?.kind == .other { throw Errno.notSupported }
    // Refuse to replace a mount point. The kernel protects only the mounts in the caller's namespace, so the rename
    // would detach a mount inside a container.
    if let old, try old.mountID() != directory.mountID() { throw Errno.resourceBusy }
    self.directory = directory
    self.name = name
    replaces = old != nil
  }

  deinit { unlinkat(directory.descriptor, temporary.cString, 0) }

  struct File {
    let inode: Inode
    let hasName: Bool
  }

  /// A file that replaces another gets no name until `commit` where the file system allows it (O_TMPFILE in open(2)).
  /// It can then wait for a flush, and the end of the process leaves nothing behind.
  func createFile() throws -> File {
    let flags = O_WRONLY | O_CLOEXEC
    let unnamed = 0o20_000_000 | O_DIRECTORY
    if replaces, let inode = try? Inode(openat(directory.descriptor, ".", flags | unnamed, 0o600)) {
      return File(inode: inode, hasName: false)
    }
    let inode = try Inode(openat(directory.descriptor, temporary.cString, flags | O_CREAT | O_EXCL, 0o600))
    return File(inode: inode, hasName: true)
  }

  func commit(_ file: File) throws {
    if !file.hasName {
      try Errno.check(linkat(AT_FDCWD, file.inode.path, directory.descriptor, temporary.cString, AT_SYMLINK_FOLLOW))
    }
    // NFS reports a failed write only when a descriptor is closed.
    try Errno.check(close(fcntl(file.inode.descriptor, F_DUPFD_CLOEXEC, 0)))
    try commit()
  }

  func commit() throws {
    try Errno.check(renameat(directory.descriptor, temporary.cString, directory.descriptor, name.cString))
  }
}
