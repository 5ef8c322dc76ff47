import CLinux
import Foundation

/// The files that some process on this node has open for writing with `O_DIRECT`, according to proc_pid_fdinfo(5).
///
/// Only such files (InnoDB's, for example) can be written asynchronously without the inode lock being held. No system
/// call can wait for another process to finish such a write.
struct DirectWriters: Sendable {
  /// The ctime comes from a clock that lags by up to one tick.
  private static let clockTick = Duration.milliseconds(30)

  /// The inode numbers of the open files. Device numbers are not collected, because stat(2) may hang. An inode number
  /// that matches on the wrong device only causes an extra comparison.
  private var inodes: Set<UInt64> = []
  private var listedAt = 0

  /// Whether a process has the file open for `O_DIRECT` writes. Rescans /proc if the file changed since the last scan.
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
