import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func network(_ name: String, _ options: CallOptions) async throws -> Warren_V1_Network {
    try await call(needing: .networks) { try await $0.getNetwork(.with { $0.name = name }, options: options) }.network
  }

  package func deleteNetwork(_ network: Warren_V1_Network, _ options: CallOptions) async throws -> Warren_V1_DeleteNetworkResponse {
    let request = Warren_V1_DeleteNetworkRequest.with {
      $0.id = network.id
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.deleteNetwork(request, options: options) }
  }

  /// All pages, by name.
  package func allNetworks(_ options: CallOptions) async throws -> [Warren_V1_Network] {
    var request = Warren_V1_ListNetworksRequest()
    var networks: [Warren_V1_Network] = []
    repeat {
      let page = try await call(needing: .networks) { try await $0.listNetworks(request, options: options) }
      networks += page.networks
      request.page.token = page.nextPageToken
    } while !request.page.token.isEmpty
    return networks.sorted(on: \.name)
  }
}
