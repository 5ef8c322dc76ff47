import Glibc

/// The daemon's limit of open files. Each container and published port needs some descriptors, and the limit inherited
/// from a shell is only 1,024.
enum OpenFiles {
  /// The same limit as in the systemd unit. A higher limit would slow down child processes that close every possible
  /// descriptor.
  private static let wanted: rlim_t = 1 << 20

  /// Raises the soft limit as far as the hard limit allows.
  static func raiseLimit() {
    let resource = Int32(RLIMIT_NOFILE.rawValue)
    var limit = rlimit()
    guard getrlimit(resource, &limit) == 0, limit.rlim_cur < wanted else { return }
    limit.rlim_cur = min(limit.rlim_max, wanted)
    setrlimit(resource, &limit)
  }
}
