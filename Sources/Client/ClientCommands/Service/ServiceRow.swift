import ClientKit
import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

struct ServiceRow: ListDisplayable {
  static let header = ["NAME", "REPLICAS", "IMAGE", "ID", "PORTS", "AGE"]
  static let narrowing = TextTable.Narrowing(drops: ["AGE", "PORTS"])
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
    if service.control.stopped { return " (stopped)" + service.tally.troubleWords }
    if !service.tally.troubleWords.isEmpty { return service.tally.troubleWords }
    if !service.waitingFor.isEmpty { return " (\(service.waitingWords))" }
    if let next = service.nextRunWords { return " (\(next))" }
    return service.spec.isGlobal ? " (global)" : ""
  }
}
