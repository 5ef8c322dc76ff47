import Glibc

/// The free space of a file system, and whether images should be removed from it.
package struct DiskSpace: Sendable {
  package var freeBytes: UInt64
  package var totalBytes: UInt64
  var freeInodes: UInt64
  /// Zero when the file system does not count inodes.
  var totalInodes: UInt64
  /// The bytes in use. This is less than `totalBytes - freeBytes` if the file system reserves blocks for root.
  var usedBytes: UInt64 = 0

  /// Whether the disk is under pressure. Image removal starts at this threshold.
  package var isLow: Bool { freeBytes < min(totalBytes / 100 * 15, 10 << 30) || freeInodes < totalInodes / 20 }
  /// Whether the disk is low on inodes but not on space. XFS reports few free inodes whenever it has little space, so
  /// the inode count alone would be misleading.
  package var lacksInodes: Bool { freeInodes < totalInodes / 20 && freeBytes >= totalBytes / 50 }
  /// Whether the disk is so full that containers can no longer write.
  package var isFull: Bool { freeBytes < 1 << 20 || (totalInodes > 0 && freeInodes < 16) }
  /// Whether the lack of space can explain a failure. A program whose write has failed often deletes the partial file,
  /// so the disk may no longer be full.
  var hasRunOut: Bool { isLow && (isFull || freeBytes < 256 << 20) }
  /// Whether image removal can stop. This needs more free space than `isLow`, so one pull does not restart the removal.
  var isAmple: Bool { freeBytes >= min(totalBytes / 5, 12 << 30) && freeInodes >= totalInodes / 10 }
}

extension DiskSpace {
  package init?(of path: String) {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { return nil }
    self.init(
      freeBytes: UInt64(status.f_bavail) * UInt64(status.f_frsize),
      totalBytes: UInt64(status.f_blocks) * UInt64(status.f_frsize),
      freeInodes: UInt64(status.f_favail), totalInodes: UInt64(status.f_files),
      usedBytes: UInt64(status.f_blocks - min(status.f_bfree, status.f_blocks)) * UInt64(status.f_frsize))
  }
}
