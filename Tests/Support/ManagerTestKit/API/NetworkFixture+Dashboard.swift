import ClusterModel
import ClusterSecurity
import ClusterStore
import Crypto
import ManagerCore
import NodeMembership

extension NetworkFixture {
  /// Shorter than the manager's own certificate, which nothing renews here.
  static let loginValidity = Duration.seconds(30 * 86_400)

  var sealer: SecretSealer { SecretSealer { [keys] in keys } }

  /// Turns the dashboard on if it is off, and invites a user.
  /// - Returns: the code of the invitation's link.
  func invite(_ role: IssuedContext.Role, _ name: String, stacks: [String] = []) async throws -> String {
    let link = try await store.update { transaction in
      let settings = try DashboardRules.settings(with: .init(), sealer: sealer, in: transaction.view)
      try DashboardRules.enable(settings, in: &transaction)
      var invitation = Invitation(name: name, role: role)
      invitation.stacks = stacks
      invitation.validity = Self.loginValidity
      return try Invitations.add(invitation, sealer: sealer, now: clock.now, in: &transaction)
    }
    return String(link.split(separator: "/").last ?? "")
  }

  /// The context of a browser, as someone would have it who has taken over the dashboard's process.
  func browser(_ role: IssuedContext.Role, _ name: String) async throws -> NodeCredentials {
    let code = try await invite(role, name)
    let key = P256.Signing.PrivateKey()
    let request = try CertificateRequest(der: try CertificateRequest.make(for: "browser", key: key))
    let issued = try await store.update {
      try Invitations.accept(code: code, request: request, client: "", sealer: sealer, now: clock.now, in: &$0)
    }
    return try NodeCredentials(chain: issued.chain, key: key, trust: issued.trust)
  }
}
