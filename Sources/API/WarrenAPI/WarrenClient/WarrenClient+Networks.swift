import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func network(_ name: String, _ options: CallOptions) async throws -> Warren_V1_Network {
    try await call { try await $0.getNetwork(.with { $0.name = name }, options: options) }.network
  }

  package func deleteNetwork(_ network: Warren_V1_Network, _ options: CallOptions) async throws
    -> Warren_V1_DeleteNetworkResponse
  {
    let request = Warren_V1_DeleteNetworkRequest.with {
      $0.id = network.id
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.deleteNetwork(request, options: options) }
  }

  /// All networks, sorted by name.
  package func allNetworks(_ options: CallOptions) async throws -> [Warren_V1_Network] {
    try await allItems(of: \.networks, next: \.nextPageToken) { page in
      try await call { try await $0.listNetworks(.with { $0.page = page }, options: options) }
    }.sorted(on: \.name)
  }
}
