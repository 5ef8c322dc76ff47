import AccessControl
package import ClusterModel
import ClusterSecurity
import ClusterStore
package import GRPCCore
import Ingress
import ManagerCore
import NodeMembership
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// The process that serves the dashboard on this manager.
package protocol DashboardServing: Sendable {
  /// - Throws: if the process would be unable to listen at this address.
  func check(_ address: HostPort) throws(WarrenError)
  /// Returns once the process serves the dashboard with the stored settings.
  /// - Throws: the reason why the process cannot serve the dashboard.
  func waitUntilServing() async throws
}

extension ManagerAPI {
  /// Needs no request id: a repeated call changes nothing.
  package func enableDashboard(
    request: Warren_V1_EnableDashboardRequest, context: ServerContext
  ) async throws -> Warren_V1_EnableDashboardResponse {
    guard let dashboard else {
      throw WarrenError(.failedPrecondition, "this manager cannot serve the dashboard; it has no keys; see its log")
    }
    var options = DashboardRules.Options()
    if request.hasHost { options.host = request.host }
    if request.hasListen { options.listen = request.listen }
    if request.hasProxyURL { options.proxyURL = request.proxyURL }
    let wasEnabled = try await currentView().cluster?.dashboard != nil
    let settings = try await store.update { [options] transaction in
      let settings = try DashboardRules.settings(with: options, sealer: sealer, in: transaction.view)
      try dashboard.check(settings.listen)
      try DashboardRules.enable(settings, in: &transaction)
      return settings
    }
    try await dashboard.waitUntilServing()
    let view = store.view
    return .with {
      $0.url = DashboardLinks(settings, nodes: view.nodes).overview
      $0.wasEnabled = wasEnabled
      // Behind a proxy, browsers see the proxy's certificate, so omit the dashboard's own fingerprint and warnings.
      guard settings.proxyURL.isEmpty else { return }
      $0.fingerprint = DashboardCertificate.served(in: view).flatMap(DashboardCertificate.fingerprint) ?? ""
      $0.warnings = [DashboardCertificate.warning(in: view)].compactMap(\.self)
    }
  }

  package func disableDashboard(
    request: Warren_V1_DisableDashboardRequest, context: ServerContext
  ) async throws -> Warren_V1_DisableDashboardResponse {
    _ = try await currentView()
    let revoked = try await store.update { try DashboardRules.disable(now: store.now(), in: &$0) }
    try await dashboard?.waitUntilServing()
    return .with {
      $0.wasEnabled = revoked != nil
      $0.revokedLogins = UInt32(clamping: revoked ?? 0)
    }
  }

  package func invite(
    request: Warren_V1_InviteRequest, context: ServerContext
  ) async throws -> Warren_V1_InviteResponse {
    _ = try await currentView()
    var invitation = Invitation(name: request.name, role: try IssuedContext.Role(wire: request.role))
    invitation.stacks = Set(request.stacks).sorted()
    invitation.issuer = AuthorizedCall.current?.callerName ?? ""
    invitation.issuerSerial = AuthorizedCall.current?.serial
    if request.hasValidity { invitation.validity = Duration(wire: request.validity) }
    let now = store.now()
    let link = try await store.update { [invitation] in
      try Invitations.add(invitation, sealer: sealer, now: now, in: &$0)
    }
    return .with {
      $0.link = link
      $0.expiresAt = (now + Invitations.lifetime).wire
    }
  }

  package func listInvitations(
    request: Warren_V1_ListInvitationsRequest, context: ServerContext
  ) async throws -> Warren_V1_ListInvitationsResponse {
    var open = try await currentView().cluster?.dashboard?.invitations.filter { store.now() < $0.expiresAt } ?? []
    for index in open.indices { open[index].codeHash = "" }
    return .with { $0.invitations = open.map(\.wire) }
  }

  package func acceptInvitation(
    request: Warren_V1_AcceptInvitationRequest, context: ServerContext
  ) async throws -> Warren_V1_IssueAdminCertificateResponse {
    let signing = try CertificateRequest(der: Array(request.certificateRequest))
    let view = try await currentView()
    let client = SafeText.singleLine(request.client.clipped(toBytes: 100))
    audit?.attribute(to: Invitations.find(request.code, in: view)?.name, object: client)
    do {
      let issued = try await store.update {
        try Invitations.accept(
          code: request.code, request: signing, client: client, sealer: sealer, now: store.now(), in: &$0)
      }
      return try .with { $0.issued = try issued.wire }
    } catch let error as WarrenError where error.code == .unauthenticated {
      // Anyone can send a forged code, so only a genuine one gets a record. It may show that a link has leaked.
      if Invitations.isGenuine(request.code, sealer: sealer, in: view) {
        await audit?.end(WarrenError(.permissionDenied, "the link was used, withdrawn or too old"))
      }
      throw error
    }
  }

  package func getCaller(
    request: Warren_V1_GetCallerRequest, context: ServerContext
  ) async throws -> Warren_V1_GetCallerResponse {
    guard let call = AuthorizedCall.current, let role = call.caller.role else {
      throw WarrenError(.permissionDenied, "the caller was not authenticated; this is a bug in warren; report it")
    }
    return .with {
      $0.name = call.callerName
      $0.role = (call.context?.role ?? .admin).wire
      $0.browser = call.isBrowser
      $0.nodeID = identity.node.rawValue
      $0.methods = RPCPolicy.methods(for: role, isBrowser: call.isBrowser)
      if let login = call.context, login.isBrowser {
        $0.renewAt = login.renewalTime.wire
        $0.expiresAt = login.expiresAt.wire
      }
    }
  }

  package func logOut(request: Warren_V1_LogOutRequest, context: ServerContext) async throws
    -> Warren_V1_LogOutResponse
  {
    guard let call = AuthorizedCall.current, call.isBrowser, let serial = call.serial else {
      throw WarrenError(.failedPrecondition, "only a browser can log out; to end a context, use 'warren access revoke'")
    }
    _ = try await store.update { try ContextRules.revoke(serial, withIssued: false, now: store.now(), in: &$0) }
    return .init()
  }
}
