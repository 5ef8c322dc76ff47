import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func status(_ options: CallOptions) async throws -> Warren_V1_GetStatusResponse {
    try await call { try await $0.getStatus(.init(), options: options) }
  }

  package func allAlerts(_ options: CallOptions) async throws -> [Warren_V1_AlertReceiver] {
    try await allItems(of: \.alerts, next: \.nextPageToken) { page in
      try await call { try await $0.listAlerts(.with { $0.page = page }, options: options) }
    }
  }
}
