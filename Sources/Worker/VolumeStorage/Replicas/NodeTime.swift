import CLinux
package import ClusterModel
import Foundation

/// A point in time on this node's two clocks: the wall clock, which can be set, and the uptime, which a boot resets.
package struct NodeTime: Codable, Equatable, Sendable {
  private static let currentBoot =
    (try? String(contentsOfFile: "/proc/sys/kernel/random/boot_id", encoding: .utf8)) ?? UUID().uuidString

  var boot: String
  var uptimeNanoseconds: Int64
  /// Nanoseconds since 1970.
  var dateNanoseconds: Int64

  package static var now: NodeTime {
    var time = timespec()
    clock_gettime(CLOCK_BOOTTIME, &time)
    return NodeTime(
      boot: String(currentBoot.prefix(36)), uptimeNanoseconds: Int64(time.tv_sec * 1_000_000_000 + time.tv_nsec),
      dateNanoseconds: clinux_realtime())
  }

  package var uptime: Duration { .nanoseconds(uptimeNanoseconds) }
  package var date: Timestamp { Timestamp(nanosecondsSinceEpoch: dateNanoseconds) }

  package func minus(_ time: Duration) -> NodeTime {
    NodeTime(
      boot: boot, uptimeNanoseconds: uptimeNanoseconds &- time.nanoseconds,
      dateNanoseconds: dateNanoseconds &- time.nanoseconds)
  }

  /// The time since `earlier`, by whichever of the two clocks has advanced more. The wall clock can be set back, and
  /// the uptime stops while a VM is paused.
  func elapsed(since earlier: NodeTime) -> Duration {
    max(date - earlier.date, boot == earlier.boot ? uptime - earlier.uptime : uptime)
  }
}
