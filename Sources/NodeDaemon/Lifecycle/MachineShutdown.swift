import Glibc
import HostNetwork

/// Tells a shutdown of the machine from a restart of the daemon. Both arrive as SIGTERM.
enum MachineShutdown {
  /// False without systemd; see sd_booted(3) and systemctl(1).
  static func isUnderWay() async -> Bool {
    guard access("/run/systemd/system", F_OK) == 0 else { return false }
    return (try? await Tool.run("systemctl", ["is-system-running"]))?.output.hasPrefix("stopping") ?? false
  }
}
