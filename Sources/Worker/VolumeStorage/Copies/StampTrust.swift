import CLinux
import FileCopy
import Glibc
import SystemPackage

/// Decides whether a file's next change is certain to show in its stat(2) metadata. See docs/design/copies.md.
struct StampTrust: Sendable {
  /// Trusts no file's metadata. That would require flushing the file, which is too slow while containers are frozen.
  static let underFreeze = StampTrust(settleTime: nil)
  /// Four times the kernel's default timeout for a SCSI or NVMe command.
  private static let longestAsynchronousWrite = Duration.seconds(120)

  private let settleTime: Duration?
  private var directWriters = DirectWriters()

  var isUnderFreeze: Bool { settleTime == nil }

  /// - Parameter settleTime: how old a file's last change must be for its stamp to be trusted. Two changes within one
  ///   tick of the file system's clock share a ctime.
  init(settleTime: Duration?) { self.settleTime = settleTime }

  /// Waits for writes in progress to end. The kernel sets the ctime when a write begins, so a stamp does not show
  /// whether the write has finished. Call this method after taking the stamp, and before reading the file.
  /// - Returns: whether any later change to the contents is certain to change the stamp.
  mutating func settle(_ entry: Inode, _ stamp: FileStamp, at now: Int) throws -> Bool {
    defer { withExtendedLifetime(entry) {} }
    guard let settleTime, stamp.age(at: now) >= settleTime else { return false }
    // Reject tmpfs, where mmap writes update no timestamp, and file systems whose clients cache attributes.
    guard clinux_has_exact_ctime(entry.descriptor) else { return false }
    guard stamp.type == S_IFREG else { return true }
    if stamp.age(at: now) < Self.longestAsynchronousWrite, try directWriters.haveOpen(stamp) { return false }
    let file = try Inode(open(entry.path, O_RDONLY | O_CLOEXEC))
    defer { withExtendedLifetime(file) {} }
    // Wait for any write(2) in progress, which holds the inode's lock until it returns. vfs_removexattr() in Linux's
    // fs/xattr.c takes that lock before it checks the attribute's name. No attribute can have this name, so the call
    // waits, fails and changes nothing.
    fremovexattr(file.descriptor, "warren.barrier")
    // Flush the file: a write to a dirty mapped page updates no timestamp, but the first write after writeback does.
    if fdatasync(file.descriptor) != 0, errno != EINVAL, errno != EROFS { throw Errno(rawValue: errno) }
    return true
  }
}
