import ClusterModel
import Dispatching
import FoundationEssentials
package import GRPCCore
import SwiftProtobuf
package import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// Streams a backup with every write that was acknowledged before the call, unless the caller allows stale reads.
  package func backupCluster(
    request: Warren_V1_BackupClusterRequest, response: RPCWriter<Warren_V1_BackupClusterResponse>,
    context: ServerContext
  ) async throws {
    let backup = try await currentState()
    try await context.whileConnected {
      try await backup.write { piece in try await response.write(.with { $0.data = Data(piece) }) }
    }
  }

  package func currentState() async throws -> Backup {
    guard let nodes else {
      throw WarrenError(
        .failedPrecondition,
        "this manager has no keys that a backup would need; it was started without; ask another manager")
    }
    return try Backup(
      try await currentView(), term: overview().term, madeBy: identity.node, version: identity.version, at: store.now(),
      keys: try nodes.sealingKeys())
  }
}
