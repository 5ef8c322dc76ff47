import ClusterModel
import Glibc

/// Checks that the data directory has room. On a full disk every change is refused, although reads still work.
package enum DiskRoom {
  /// The minimum free space: several times what one change and its write-ahead log may need.
  package static let least: Int64 = 16 << 20

  /// - Throws: `resourceExhausted` if too little is free, or `failedPrecondition` if the file system is read-only or
  ///   cannot be examined.
  package static func check(_ directory: String, least: Int64 = least) throws {
    var status = statvfs()
    guard statvfs(directory, &status) == 0 else {
      throw WarrenError(
        .failedPrecondition, "\(directory) cannot be examined; \(String(cString: strerror(errno))); check the disk")
    }
    guard status.f_flag & UInt(ST_RDONLY) == 0 else {
      throw WarrenError(.failedPrecondition, "\(directory) is read-only; mount it writable")
    }
    // Blocks reserved for root count as free, because the daemon runs as root.
    let free = Int64(clamping: UInt64(status.f_bfree) * UInt64(status.f_frsize))
    guard free >= least else {
      throw WarrenError(
        .resourceExhausted,
        "only \(ByteCount.text(free)) free at \(directory), changes are refused when it is full; free some space")
    }
  }
}
