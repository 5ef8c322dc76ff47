import CLinux

/// Decides whether the next change of a file is certain to change its stamp.
struct StampTrust: Sendable {
  /// For a pass under the freeze, which has no time to flush files.
  static let never = StampTrust(settleTime: nil)

  /// How old a file's last change must be. Two changes within one tick of the file system's clock share a ctime.
  let settleTime: Duration?

  /// Not on tmpfs, where writes through mmap move no timestamp, nor where a client caches attributes.
  func covers(_ descriptor: Int32) -> Bool { settleTime != nil && clinux_has_exact_ctime(descriptor) }

  /// - Parameter now: in nanoseconds since 1970, read before the stamp.
  func isSettled(_ stamp: FileStamp, at now: Int) -> Bool {
    guard let settleTime else { return false }
    return .nanoseconds(now &- stamp.version.changed) >= settleTime
  }
}
