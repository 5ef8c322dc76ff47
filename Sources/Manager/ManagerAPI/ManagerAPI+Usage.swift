import ClusterModel
import ClusterStore
package import GRPCCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func listUsage(request: Warren_V1_ListUsageRequest, context: ServerContext) async throws
    -> Warren_V1_ListUsageResponse
  {
    let view = try await currentView()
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
