import ClusterModel
import Glibc

/// The reason why a unix socket does not answer, as far as the file system shows it.
enum SocketDiagnosis {
  case missing, forbidden, silent

  init(of path: String) {
    if access(path, R_OK | W_OK) == 0 {
      self = .silent
    } else {
      self = errno == EACCES ? .forbidden : .missing
    }
  }

  /// Whether warren.service is enabled, or has been started by hand.
  private static var hasUnit: Bool {
    var status = stat()
    return ["/etc/systemd/system/multi-user.target.wants/", "/run/systemd/units/invocation:"].contains {
      lstat($0 + "warren.service", &status) == 0
    }
  }

  func error(on path: String, cause: any Error) -> WarrenError {
    switch self {
    case .missing where Self.hasUnit, .silent where Self.hasUnit:
      WarrenError(
        .unavailable,
        "no manager answers on \(path); if this is a manager, its unit is not running: see 'journalctl -u warren'; "
          + "on a worker, name a manager with --manager or --context")
    case .missing:
      WarrenError(
        .unavailable,
        "no manager runs here (there is no socket \(path)); start one with 'warren cluster init', "
          + "or name one with --context or --manager")
    case .forbidden:
      WarrenError(
        .permissionDenied,
        "this user may not use the socket \(path); it is for root and the group warren; try again with sudo, "
          + "or join the group, which is equal to root: run 'sudo usermod -aG warren $USER' and log in again")
    case .silent:
      WarrenError(
        .unavailable, "no manager answers on \(path); it is starting, stopping or hung; check its log, then try again",
        cause: cause)
    }
  }
}
