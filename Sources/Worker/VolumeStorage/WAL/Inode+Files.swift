import FileCopy
import Glibc
import SystemPackage

/// Small files in a directory that a container can write to. No link is followed. All calls block.
extension Inode {
  /// Opens this file for reading or writing. Fails unless it is a regular file.
  func reopened(_ access: Int32 = O_RDONLY) throws -> Inode {
    guard try FileStamp(self).type == S_IFREG else { throw Errno.invalidArgument }
    return try withExtendedLifetime(self) { try Inode(open(path, access | O_CLOEXEC)) }
  }

  /// The part of the range that this regular file has.
  func bytes(_ range: Range<Int>) throws -> [UInt8] {
    let file = try reopened()
    let count = min(range.count, max(try FileStamp(file).version.size - range.lowerBound, 0))
    return try [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
      filled = try file.fill(UnsafeMutableRawBufferPointer(buffer), from: range.lowerBound)
    }
  }

  /// Writes to a file of this directory, and syncs it. A new file belongs to the directory's owner.
  /// - Parameter offset: 0 begins a new file.
  func write(_ bytes: [UInt8], to name: String, at offset: Int = 0, mode: UInt32) throws {
    guard name != "..", !name.contains("/") else { throw Errno.invalidArgument }
    if offset == 0 { unlinkat(descriptor, name, 0) }
    let flags = O_WRONLY | O_NOFOLLOW | O_CLOEXEC | (offset == 0 ? O_CREAT | O_EXCL : 0)
    let file = try Inode(openat(descriptor, name, flags, 0o600))
    let owner = try FileStamp(self)
    try withExtendedLifetime(file) {
      try FileDescriptor(rawValue: file.descriptor).writeAll(toAbsoluteOffset: Int64(offset), bytes)
      try Errno.check(fchown(file.descriptor, owner.uid, owner.gid))
      try Errno.check(fchmod(file.descriptor, mode & 0o777))
      try Errno.check(fsync(file.descriptor))
    }
  }

  /// Replaces a file of this directory atomically and durably.
  func replace(_ name: String, with bytes: [UInt8], mode: UInt32) throws {
    let temporary = ".warren-new"
    guard name != "..", !name.contains("/") else { throw Errno.invalidArgument }
    defer { unlinkat(descriptor, temporary, 0) }
    try write(bytes, to: temporary, mode: mode)
    try Errno.check(renameat(descriptor, temporary, descriptor, name))
    try sync()
  }

  func sync() throws { try withExtendedLifetime(self) { try VolumeDirectories.syncBlocking([path]) } }

  /// Like `directory(at:)`, but makes the directories that are missing, for the owner of their parents.
  func makeDirectory(at names: [String]) throws -> Inode {
    try names.reduce(self) { parent, name in
      if !name.contains("/"), mkdirat(parent.descriptor, name, 0o700) == 0 {
        let owner = try FileStamp(parent)
        try Errno.check(fchownat(parent.descriptor, name, owner.uid, owner.gid, AT_SYMLINK_NOFOLLOW))
        try parent.sync()
      }
      return try parent.directory(at: [name])
    }
  }
}
