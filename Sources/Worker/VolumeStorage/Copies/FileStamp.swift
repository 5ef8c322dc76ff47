import FileCopy
import Glibc
import SystemPackage

/// The stat(2) metadata of a file. If `StampTrust` trusts a stamp, an equal stamp later proves the file unchanged.
struct FileStamp: Equatable, Sendable {
  struct Identity: Hashable, Sendable {
    var device: UInt64
    var inode: UInt64
  }

  /// The fields that `CopyIndex` stores. Every change to a file updates its ctime, which no program can set.
  struct Version: Equatable, Sendable {
    /// A version that matches no file.
    static let unknown = Version(identity: Identity(device: 0, inode: 0), size: -1, changed: 0)

    var identity: Identity
    var size: Int
    /// The ctime in nanoseconds.
    var changed: Int
  }

  let version: Version
  let mode: UInt32
  let uid: UInt32
  let gid: UInt32
  let links: Int
  let deviceNumber: UInt64
  let allocatedBytes: Int
  let modifiedSeconds: Int
  let modifiedNanoseconds: Int

  var type: UInt32 { mode & S_IFMT }
  var inode: UInt64 { version.identity.inode }

  /// The time since the file's last change. `now` is in nanoseconds since 1970, and must be read before stat(2).
  func age(at now: Int) -> Duration { .nanoseconds(now &- version.changed) }

  init(_ file: Inode) throws {
    var status = stat()
    try Errno.check(fstat(file.descriptor, &status))
    self.init(status)
  }

  /// Stats a directory entry without following a link; nil when there is no such entry.
  init?(_ name: RawPath, in directory: Inode) throws {
    var status = stat()
    if fstatat(directory.descriptor, name.cString, &status, AT_SYMLINK_NOFOLLOW) != 0 {
      if errno == ENOENT { return nil }
      throw Errno(rawValue: errno)
    }
    self.init(status)
  }

  private init(_ status: stat) {
    version = Version(
      identity: Identity(device: UInt64(status.st_dev), inode: UInt64(status.st_ino)), size: status.st_size,
      changed: status.st_ctim.tv_sec &* 1_000_000_000 &+ status.st_ctim.tv_nsec)
    mode = status.st_mode
    uid = status.st_uid
    gid = status.st_gid
    links = Int(status.st_nlink)
    deviceNumber = UInt64(status.st_rdev)
    allocatedBytes = status.st_blocks &* 512
    modifiedSeconds = status.st_mtim.tv_sec
    modifiedNanoseconds = status.st_mtim.tv_nsec
  }
}
