import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func status(_ options: CallOptions) async throws -> Warren_V1_GetStatusResponse {
    try await call(needing: .safeguards) { try await $0.getStatus(.init(), options: options) }
  }

  package func allAlerts(_ options: CallOptions) async throws -> [Warren_V1_AlertReceiver] {
    var request = Warren_V1_ListAlertsRequest()
    var alerts: [Warren_V1_AlertReceiver] = []
    repeat {
      let page = try await call(needing: .safeguards) { try await $0.listAlerts(request, options: options) }
      alerts += page.alerts
      request.page.token = page.nextPageToken
    } while !request.page.token.isEmpty
    return alerts
  }
}
