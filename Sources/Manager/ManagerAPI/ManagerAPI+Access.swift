import AccessControl
import ClusterModel
import ClusterSecurity
import ClusterStore
package import GRPCCore
import ManagerCore
import NodeMembership
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func issueAdminCertificate(
    request: Warren_V1_IssueAdminCertificateRequest, context: ServerContext
  ) async throws -> Warren_V1_IssueAdminCertificateResponse {
    let admin = Warren_V1_IssueContextRequest.with {
      $0.certificateRequest = request.certificateRequest
      if request.hasValidity { $0.validity = request.validity }
      $0.role = .admin
    }
    return try await issueContext(request: admin, context: context)
  }

  package func issueContext(
    request: Warren_V1_IssueContextRequest, context: ServerContext
  ) async throws -> Warren_V1_IssueAdminCertificateResponse {
    let view = try await currentView()
    let role = try IssuedContext.Role(wire: request.role)
    let validity = request.hasValidity ? Duration(wire: request.validity) : AdminContext.defaultValidity
    let (name, issued) = try admission().context(
      request: Array(request.certificateRequest), role: role, validity: validity)
    let leaf = issued.chain[0]
    let call = AuthorizedCall.current
    var record = IssuedContext(serial: leaf.serialText, name: name, role: role, expiresAt: leaf.expiresAt)
    record.stacks = Set(request.stacks).sorted()
    record.issuer = call?.callerName ?? ""
    do {
      try await store.update { transaction in
        try NodeReports.record(context: name, leaf, in: &transaction)
        try ContextRules.add(record, issuedWith: call?.serial, now: store.now(), in: &transaction)
      }
    } catch  where role == .admin && call?.caller == .local && request.stacks.isEmpty {
      // Ignore the error: root on a manager must be able to get a client certificate even if the store is unwritable.
      // The certificate is then recorded on its first use.
    }
    return try .with {
      $0.issued = try issued.wire
      $0.addresses = view.nodes.filter { $0.isManager && !$0.apiAddress.isEmpty }.sorted(on: \.id).map(\.apiAddress)
      if role == .deployer { $0.warnings = Deployer(record).obstacles(in: view) }
    }
  }

  package func listContexts(
    request: Warren_V1_ListContextsRequest, context: ServerContext
  ) async throws -> Warren_V1_ListContextsResponse {
    let contexts = ContextRules.all(in: try await currentView())
    let (page, next) = try Pager(request.page).page(contexts, by: { "\($0.name) \($0.id)" }, wire: \.wire)
    return .with {
      $0.contexts = page
      $0.nextPageToken = next
    }
  }

  package func revokeContext(
    request: Warren_V1_RevokeContextRequest, context: ServerContext
  ) async throws -> Warren_V1_RevokeContextResponse {
    let (revoked, remaining) = try await store.update {
      try ContextRules.revoke(request.name, withIssued: request.withIssued, now: store.now(), in: &$0)
    }
    return .with {
      $0.revoked = revoked.map(\.wire)
      $0.remaining = remaining.map(\.wire)
    }
  }

  package func revokeCertificate(
    request: Warren_V1_RevokeCertificateRequest, context: ServerContext
  ) async throws -> Warren_V1_RevokeCertificateResponse {
    let end = request.hasExpiresAt ? Timestamp(wire: request.expiresAt) : nil
    try await admission().revoke(serial: request.serial, subject: request.subject, expiresAt: end)
    return .init()
  }

  package func listAudit(
    request: Warren_V1_ListAuditRequest, context: ServerContext
  ) async throws -> Warren_V1_ListAuditResponse {
    let view = try await currentView()
    let since = Timestamp(wire: request.since)
    let records = view.auditRecords.filter { record in
      let isByCaller = [record.caller, record.serial].contains(request.by) || record.caller.hasPrefix("\(request.by)@")
      return record.meta.createdAt >= since && (request.stack.isEmpty || record.stacks.contains(request.stack))
        && (request.by.isEmpty || isByCaller)
    }
    func key(_ record: AuditRecord) -> String {
      let time = record.meta.createdAt.wire
      // The added offsets give all numbers the same number of digits, so that the keys sort correctly as text.
      return "\(time.seconds + 1_000_000_000_000) \(Int(time.nanos) + 1_000_000_000) \(record.id)"
    }
    let (page, next) = try Pager(request.page).page(records, by: key, wire: \.wire)
    return .with {
      $0.records = page
      $0.nextPageToken = next
    }
  }
}
