import Glibc

/// The free space of a file system, and whether images should be removed from it.
package struct DiskSpace {
  var freeBytes: UInt64
  var totalBytes: UInt64
  var freeInodes: UInt64
  /// Zero when the file system does not count inodes.
  var totalInodes: UInt64

  /// Whether the disk is under pressure. Image removal starts at this threshold.
  package var isLow: Bool { freeBytes < min(totalBytes / 100 * 15, 10 << 30) || freeInodes < totalInodes / 20 }
  /// Whether image removal can stop. This threshold is a little higher, so that the next pull does not restart it.
  var isAmple: Bool { freeBytes >= min(totalBytes / 5, 12 << 30) && freeInodes >= totalInodes / 10 }
}

extension DiskSpace {
  package init?(of path: String) {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { return nil }
    self.init(
      freeBytes: UInt64(status.f_bavail) * UInt64(status.f_frsize),
      totalBytes: UInt64(status.f_blocks) * UInt64(status.f_frsize),
      freeInodes: UInt64(status.f_favail), totalInodes: UInt64(status.f_files))
  }
}
