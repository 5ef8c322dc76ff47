import ClusterModel
import CommandKit
package import Manifests
import WarrenAPI
package import WarrenProto

extension Warren_V1_Service {
  /// When a scheduled job runs next, such as `next run in 5m`; nil if no run is scheduled. The text is
  /// `next run is due` while the next run waits for the previous run to end.
  package var nextRunWords: String? {
    guard scheduleState.hasNextRunAt else { return nil }
    let left = scheduleState.nextRunAt.seconds - TimeText.now().seconds
    return left > 0 ? "next run in \(DurationText.format(.seconds(left)))" : "next run is due"
  }

  /// Names the dependencies that the service is waiting for; empty if there are none.
  package var waitingWords: String { waitingFor.isEmpty ? "" : "starts after \(waitingFor.joined(separator: ", "))" }
}

extension Warren_V1_ServiceTally {
  /// The suffix of `running/desired` when those numbers alone would mislead, such as ` (1 crashing)`; else empty.
  package var troubleWords: String {
    let parts = [(crashing, "crashing"), (unknown, "unknown")].filter { $0.0 > 0 }.map { "\($0) \($1)" }
    return parts.isEmpty ? "" : " (\(parts.joined(separator: ", ")))"
  }
}

extension Warren_V1_ServiceSpec {
  package var isGlobal: Bool {
    if case .global = mode { return true }
    return false
  }
}

extension PortText {
  package static func format(_ port: Warren_V1_PublishedPort) -> String {
    (try? PublishedPort(wire: port)).map(format) ?? "?"
  }
}
