import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func allContexts(_ options: CallOptions) async throws -> [Warren_V1_IssuedContext] {
    try await allItems(of: \.contexts, next: \.nextPageToken) { page in
      try await call { try await $0.listContexts(.with { $0.page = page }, options: options) }
    }
  }

  package func invite(
    _ request: Warren_V1_InviteRequest, _ options: CallOptions
  ) async throws -> Warren_V1_InviteResponse {
    try await call { try await $0.invite(request, options: options) }
  }

  /// Returns the caller's identity and permissions. Works without a quorum.
  package func caller(_ options: CallOptions) async throws -> Warren_V1_GetCallerResponse {
    try await StaleReads.allowed { try await call { try await $0.getCaller(.init(), options: options) } }
  }

  package func audit(
    _ request: Warren_V1_ListAuditRequest, _ options: CallOptions
  ) async throws -> [Warren_V1_AuditRecord] {
    var request = request
    return try await allItems(of: \.records, next: \.nextPageToken) { page in
      request.page = page
      return try await call { try await $0.listAudit(request, options: options) }
    }
  }
}
