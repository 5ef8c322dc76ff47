import CLinux
import Foundation

/// The files that a process of this node has open for writing with `O_DIRECT`, from proc_pid_fdinfo(5).
///
/// Only these files can have an asynchronous write in progress that holds no inode lock, as InnoDB's files do. No
/// system call can wait for another process to finish such a write.
struct DirectWriters: Sendable {
  /// The ctime comes from a clock that lags by up to one tick.
  private static let clockTick = Duration.milliseconds(30)

  /// The inode numbers of the open files. Device numbers are not collected, because stat(2) may hang. An inode number
  /// that matches on the wrong device only causes an extra comparison.
  private var inodes: Set<UInt64> = []
  private var listedAt = 0

  /// Whether a direct writer has the file open. Blocks, unless the last listing is newer than the file's last write.
  mutating func haveOpen(_ stamp: FileStamp) throws -> Bool {
    if stamp.age(at: listedAt) < Self.clockTick { try list() }
    return inodes.contains(stamp.inode)
  }

  private mutating func list() throws {
    listedAt = Int(clinux_realtime())
    inodes = []
    for pid in try FileManager.default.contentsOfDirectory(atPath: "/proc") where Int(pid) != nil {
      for descriptor in VolumeDirectories.names(in: "/proc/\(pid)/fdinfo") {
        var inode: UInt64 = 0
        if clinux_is_direct_writer(pid, descriptor, &inode) { inodes.insert(inode) }
      }
    }
  }
}
