import ClusterModel
import ClusterStore
package import GRPCCore
import ManagerCore
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func measureDisks(request: Warren_V1_MeasureDisksRequest, context: ServerContext) async throws
    -> Warren_V1_MeasureDisksResponse
  {
    let query = DiskQuery(wire: request)
    guard query.timeLimit >= .seconds(1), query.timeLimit <= DiskQuery.longestTimeLimit else {
      throw WarrenError.invalid("nothing was measured", "the time limit is out of range", "use 1s to 10m")
    }
    let view = try await currentView()
    let nodes = request.node.isEmpty ? view.nodes.filter(\.isWorker) : [try view.findNode(request.node)]
    let reports: [Warren_V1_DiskReport] = await withTaskGroup(of: Warren_V1_DiskReport.self) { group in
      for node in nodes { group.addTask { await measureDisks(of: node, query).wire(on: node.id) } }
      return await group.reduce(into: []) { $0.append($1) }
    }
    return .with { $0.reports = reports.sorted(on: \.nodeID) }
  }

  private func measureDisks(of node: ClusterNode, _ query: DiskQuery) async -> DiskReport {
    func skipped(_ reason: String) -> DiskReport {
      var report = DiskReport()
      report.notes = ["nothing was measured; \(reason)"]
      return report
    }
    guard node.isWorker else { return skipped("the node runs no containers; use df and du there") }
    guard let operations = try? operations(on: node.id, for: "its disks") else {
      return skipped("the node has no session to a manager; run 'warren doctor' there")
    }
    do {
      return try await withDeadline(query.timeLimit + .seconds(10)) { try await operations.measureDisks(query) }
    } catch {
      return skipped((error as? WarrenError)?.message ?? "the node did not answer in time")
    }
  }
}
