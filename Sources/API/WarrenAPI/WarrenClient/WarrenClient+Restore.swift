package import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenProto

extension WarrenClient {
  package func startRestore(
    _ restore: RestoreRequest, isDryRun: Bool, _ options: CallOptions
  ) async throws -> Warren_V1_StartRestoreResponse {
    let request = Warren_V1_StartRestoreRequest.with {
      $0.restore = restore.wire
      $0.dryRun = isDryRun
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.startRestore(request, options: options) }
  }
}
