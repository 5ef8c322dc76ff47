import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

struct ServiceRow: ListDisplayable {
  static let header = ["NAME", "REPLICAS", "IMAGE", "ID", "PORTS", "AGE"]
  static let emptyText = "No services found"

  let service: Warren_V1_Service

  var identifier: String { service.id }
  var cells: [String] {
    let summary = PortRanges.summary(of: service.spec.task.ports.compactMap { try? PublishedPort(wire: $0) })
    let ports = summary ?? service.spec.task.ports.map { PortText.format($0) }.joined(separator: ", ")
    return [
      service.spec.name,
      "\(service.tally.running)/\(service.tally.desired)" + standing,
      service.spec.task.container.image, service.id, ports.orDash, TimeText.age(of: service.meta.createdAt),
    ]
  }

  private var standing: String {
    if service.deleting { return " (deleting)" }
    if service.control.stopped { return " (stopped)" }
    if !service.waitingFor.isEmpty { return " (\(service.waitingWords))" }
    if let next = service.nextRunWords { return " (\(next))" }
    return service.spec.isGlobal ? " (global)" : ""
  }
}

extension Warren_V1_Service {
  /// Nil unless it is a job with a time to come. A time that has passed waits for the run before it.
  var nextRunWords: String? {
    guard scheduleState.hasNextRunAt else { return nil }
    let left = scheduleState.nextRunAt.seconds - TimeText.now().seconds
    return left > 0 ? "next run in \(DurationText.format(.seconds(left)))" : "next run is due"
  }

  /// Why it has no tasks yet; empty when it does not wait.
  var waitingWords: String { waitingFor.isEmpty ? "" : "starts after \(waitingFor.joined(separator: ", "))" }
}

extension Warren_V1_ServiceSpec {
  var isGlobal: Bool {
    if case .global = mode { return true }
    return false
  }
}

extension PortText {
  static func format(_ port: Warren_V1_PublishedPort) -> String {
    (try? PublishedPort(wire: port)).map(format) ?? "?"
  }
}
