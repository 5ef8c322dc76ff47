import CLinux
import FileCopy
import Glibc
import SystemPackage

/// Copies a file's owner, mode, mtime and extended attributes. All calls block.
enum FileAttributes {
  /// The extended attributes that must be copied. Others, such as SELinux labels, are copied only where possible.
  private static let requiredPrefixes = ["user.", "trusted.", "security.capability", "system.posix_acl_"]
  /// XATTR_SIZE_MAX and XATTR_LIST_MAX.
  private static let mostBytes = 65536

  /// Sets only the attributes that differ. Setting an attribute changes the ctime, which makes restic reread the file.
  static func copy(of original: Inode, _ stamp: FileStamp, to copy: Inode) throws {
    // Set the owner, then extended attributes, then the mode: chown clears set-ID bits and capabilities, and setting an
    // ACL changes the mode.
    let present = try FileStamp(copy)
    if present.uid != stamp.uid || present.gid != stamp.gid { try Errno.check(chown(copy.path, stamp.uid, stamp.gid)) }
    try copyExtended(of: original, to: copy)
    if stamp.type != S_IFLNK, try FileStamp(copy).mode != stamp.mode {
      try Errno.check(chmod(copy.path, stamp.mode & 0o7777))
    }
    if present.modifiedSeconds != stamp.modifiedSeconds || present.modifiedNanoseconds != stamp.modifiedNanoseconds {
      let time = timespec(tv_sec: stamp.modifiedSeconds, tv_nsec: stamp.modifiedNanoseconds)
      try Errno.check(utimensat(AT_FDCWD, copy.path, [time, time], 0))
    }
  }

  private static func copyExtended(of original: Inode, to copy: Inode) throws {
    func check(_ result: Int32, _ name: RawPath) throws {
      let failure = Errno(rawValue: errno)
      if result != 0, requiredPrefixes.contains(where: { name.starts(with: $0.utf8) }) { throw failure }
    }
    let wanted = try extended(of: original)
    let present = try extended(of: copy)
    for name in present.keys where wanted[name] == nil { try check(removexattr(copy.path, name.cString), name) }
    for (name, value) in wanted where present[name] != value {
      try check(setxattr(copy.path, name.cString, value, value.count, 0), name)
    }
  }

  private static func extended(of file: Inode) throws -> [RawPath: [UInt8]] {
    if listxattr(file.path, nil, 0) == 0 { return [:] }
    var buffer = [UInt8](repeating: 0, count: mostBytes)
    let length = listxattr(file.path, &buffer, mostBytes)
    if length < 0, errno == ENOTSUP { return [:] }
    try Errno.check(Int32(length))
    var attributes: [RawPath: [UInt8]] = [:]
    for name in buffer.prefix(length).split(separator: 0).map({ RawPath($0) }) {
      let count = getxattr(file.path, name.cString, &buffer, mostBytes)
      if count < 0, errno == ENODATA { continue }
      try Errno.check(Int32(count))
      attributes[name] = Array(buffer.prefix(count))
    }
    return attributes
  }
}
