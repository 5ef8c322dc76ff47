import ClusterModel
import Glibc
import HostNetwork

/// An exclusive lock on a network bridge, and on the network namespaces and nftables table named after the bridge.
/// Without the lock, a second daemon would remove these as leftovers, which disconnects the first daemon's containers.
/// The lock is held until `deinit` or the end of the process.
final class BridgeClaim: Sendable {
  private let descriptor: Int32

  /// - Throws: `failedPrecondition` if another daemon holds the lock, or `permissionDenied` if it cannot be opened.
  init(_ bridge: String, directory: String = "/run/warren") throws {
    if mkdir(directory, 0o755) != 0, errno != EEXIST { throw Self.failure("make", directory) }
    let path = "\(directory)/\(NetworkConfiguration.table(of: bridge)).lock"
    let file = open(path, O_CREAT | O_RDWR | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw Self.failure("open", path) }
    guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
      let failure = errno == EWOULDBLOCK ? Self.taken(bridge) : Self.failure("lock", path)
      close(file)
      throw failure
    }
    descriptor = file
  }

  deinit {
    // Unlock explicitly, because a child process that is just starting may still share the descriptor.
    flock(descriptor, LOCK_UN)
    close(descriptor)
  }

  private static func taken(_ bridge: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "another warren daemon on this machine uses the bridge \(bridge), or one that differs in '-', '_' and '.' only; "
        + "stop that one, or give this one its own with --bridge and --cni-subnet")
  }

  private static func failure(_ verb: String, _ path: String) -> WarrenError {
    let isDenied = errno == EACCES || errno == EPERM
    return WarrenError(
      isDenied ? .permissionDenied : .failedPrecondition,
      "cannot \(verb) \(path); \(String(cString: strerror(errno))); run as root")
  }
}
