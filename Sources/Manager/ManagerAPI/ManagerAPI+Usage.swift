import ClusterModel
import ClusterStore
package import GRPCCore
import ManagerCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// The number of usage periods that fit in one message.
  private static let mostPeriods = 20_000

  package func listUsage(request: Warren_V1_ListUsageRequest, context: ServerContext) async throws
    -> Warren_V1_ListUsageResponse
  {
    let view = try await currentView()
    if request.hasSince { return await history(request, in: view) }
    return await withTaskGroup(of: Warren_V1_ListUsageResponse.self) { group in
      for node in view.nodes where node.isWorker { group.addTask { await usage(of: node.id) } }
      var all = Warren_V1_ListUsageResponse()
      for await part in group {
        all.usage += part.usage
        all.notes += part.notes
      }
      all.notes.sort()
      return all
    }
  }

  private func history(_ request: Warren_V1_ListUsageRequest, in view: StoreView) async -> Warren_V1_ListUsageResponse {
    let since = Timestamp(wire: request.since)
    let count = request.services.isEmpty ? view.services.count + view.nodes.count : request.services.count
    let points = max(min(Int(request.points), UsageQuery.mostPoints, Self.mostPeriods / 2 / max(count, 1)), 1)
    let steps = ((store.now() - since) / points / UsageQuery.resolution).rounded(.up)
    let query = UsageQuery(since: since, step: UsageQuery.resolution * max(steps, 1), services: Set(request.services))
    var answer = Warren_V1_ListUsageResponse()
    answer.step = query.step.wire
    var services: [String: UsageSeries] = [:]
    await withTaskGroup(of: (NodeID, Result<[UsageSeries], WarrenError>).self) { group in
      for node in view.nodes where node.isWorker && ["", node.id.rawValue].contains(request.nodeID) {
        group.addTask { (node.id, await history(of: node.id, query)) }
      }
      for await (node, result) in group {
        if case .failure(let error) = result { answer.notes.append("node \(node) is left out: \(error.message)") }
        for series in (try? result.get()) ?? [] {
          if series.service.isEmpty { answer.history.append(series.wire(on: node)) }
          services.merge([series.service: series]) { $0.beside($1, query) }
        }
      }
    }
    answer.history.sort { $0.name < $1.name }
    var room = Self.mostPeriods
    for (name, series) in services.sorted(on: \.key) where !name.isEmpty {
      room -= series.periods.count + 1
      if room > 0 { answer.history.append(series.wire(on: "")) }
    }
    if room <= 0 { answer.notes.append("there are too many services for one answer; name a service or a stack") }
    answer.notes.sort()
    return answer
  }

  private func history(of node: NodeID, _ query: UsageQuery) async -> Result<[UsageSeries], WarrenError> {
    do {
      let operations = try operationContext.operations(on: node)
      return .success(try await withDeadline(.seconds(20)) { try await operations.usageHistory(query) })
    } catch {
      return .failure(error as? WarrenError ?? WarrenError(.deadlineExceeded, "it did not answer in time"))
    }
  }

  private func usage(of node: NodeID) async -> Warren_V1_ListUsageResponse {
    guard let operations = try? operations(on: node, for: "its usage") else {
      return .with {
        $0.notes = ["node \(node) is left out: it has no session to a manager; run 'warren doctor' there"]
      }
    }
    do {
      let usage = try await withDeadline(.seconds(3)) { try await operations.usage() }
      return .with { $0.usage = usage.map { $0.wire(on: node) } }
    } catch {
      return .with {
        $0.notes = ["node \(node) is left out: \((error as? WarrenError)?.message ?? "it did not answer in time")"]
      }
    }
  }
}
