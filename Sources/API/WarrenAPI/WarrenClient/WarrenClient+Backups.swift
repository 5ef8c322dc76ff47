import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func backups(_ options: CallOptions) async throws -> [Warren_V1_BackupStatus] {
    try await call { try await $0.listBackups(.init(), options: options) }.destinations
  }

  package func put(
    _ request: Warren_V1_PutBackupDestinationRequest, _ options: CallOptions
  ) async throws -> Warren_V1_PutBackupDestinationResponse {
    var request = request
    request.requestID = newRequestID()
    var options = options
    // The manager runs restic several times, which may exceed the default timeout of a unary call.
    options.timeout = options.timeout ?? .seconds(600)
    return try await call { try await $0.putBackupDestination(request, options: options) }
  }
}
