import ClusterModel
import CommandKit
package import Manifests
import WarrenAPI
package import WarrenProto

extension Warren_V1_Service {
  /// Nil unless it is a job with a time to come. A time that has passed waits for the run before it.
  package var nextRunWords: String? {
    guard scheduleState.hasNextRunAt else { return nil }
    let left = scheduleState.nextRunAt.seconds - TimeText.now().seconds
    return left > 0 ? "next run in \(DurationText.format(.seconds(left)))" : "next run is due"
  }

  /// Why it has no tasks yet; empty when it does not wait.
  package var waitingWords: String { waitingFor.isEmpty ? "" : "starts after \(waitingFor.joined(separator: ", "))" }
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
