import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  /// Returns the ingress, with its hosts collected from all pages of the response.
  package func ingress(_ options: CallOptions) async throws -> Warren_V1_GetIngressResponse {
    var request = Warren_V1_GetIngressRequest()
    var hosts: [Warren_V1_IngressHost] = []
    while true {
      var page = try await call { try await $0.getIngress(request, options: options) }
      hosts += page.hosts
      request.page.token = page.nextPageToken
      guard page.nextPageToken.isEmpty else { continue }
      page.hosts = hosts
      return page
    }
  }
}
