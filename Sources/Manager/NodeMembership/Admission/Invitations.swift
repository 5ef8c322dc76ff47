package import ClusterModel
package import ClusterSecurity
package import ClusterStore
import Crypto
package import ManagerCore
import X509

/// Creates invitations to the dashboard, and exchanges an invitation's code for a browser's login certificate.
package enum Invitations {
  package static let lifetime = Duration.seconds(600)
  private static let loginValidity = Duration.seconds(365 * 86_400)
  /// What 0.6.0 promised for its invitations.
  private static let earlierValidity = Duration.seconds(30 * 86_400)
  private static let mostOpen = 100

  /// Stores an invitation. Its code is sealed, so that the dashboard's process can refuse a forged code without asking
  /// a manager.
  /// - Returns: the invitation link.
  package static func add(
    _ invitation: Invitation, sealer: SecretSealer, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> String {
    guard var cluster = transaction.view.cluster, var settings = cluster.dashboard else {
      throw WarrenError(.failedPrecondition, "the dashboard is off; nobody was invited; run: warren dashboard enable")
    }
    guard invitation.name.isName(upTo: 63) else {
      throw WarrenError.invalid(
        "nobody was invited", "\(invitation.name.quoted) is not a valid name",
        "use 1 to 63 letters, digits, '-', '_' and '.', with a letter or digit first")
    }
    let validity = invitation.validity ?? loginValidity
    guard validity >= .seconds(60), validity <= AdminContext.longestValidity else {
      throw WarrenError.invalid("nobody was invited", "--validity is out of range", "give a minute to ten years")
    }
    try ContextRules.check(invitation.context(serial: "", expiresAt: now), in: transaction.view)
    settings.invitations.removeAll { $0.expiresAt <= now }
    guard settings.invitations.count < mostOpen else {
      throw WarrenError(.resourceExhausted, "\(mostOpen) invitations are open; nobody was invited; wait ten minutes")
    }
    let secret = (0..<16).map { _ in UInt8.random(in: 0...255) }
    let code = Hexadecimal.text(try settings.keys(sealer).seal(secret, for: .invitation))
    var invitation = invitation
    invitation.codeHash = hash(of: code)
    invitation.expiresAt = now + lifetime
    invitation.validity = validity
    settings.invitations.append(invitation)
    cluster.dashboard = settings
    try transaction.put(cluster)
    return DashboardLinks(settings, nodes: transaction.view.nodes).login(code: code)
  }

  /// Exchanges an invitation's code for a login certificate. The invitation is removed in the same transaction, so a
  /// code works only once, even with concurrent requests.
  package static func accept(
    code: String, request: CertificateRequest, client: String, sealer: SecretSealer, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws -> NodeAdmission.Issued {
    guard var cluster = transaction.view.cluster, let invitation = find(code, in: transaction.view),
      now < invitation.expiresAt
    else {
      throw WarrenError(
        .unauthenticated, "this link was used, or is older than ten minutes; get another with 'warren access invite'")
    }
    let authority = try NodeAdmission.authority(in: transaction.view, try sealer.keys())
    let identity = try NodeIdentity(
      cluster: cluster.id, node: NodeID(invitation.name), role: .init(invitation.role), isBrowser: true)
    let validity = invitation.validity ?? earlierValidity
    let chain = try authority.issue(identity, for: request.publicKey, now: now, validity: validity)
    var context = invitation.context(serial: chain[0].serialText, expiresAt: chain[0].expiresAt)
    context.client = client
    try ContextRules.add(context, issuedWith: invitation.issuerSerial, now: now, in: &transaction)
    cluster = transaction.view.cluster ?? cluster
    cluster.dashboard?.invitations.removeAll { $0.codeHash == invitation.codeHash }
    try transaction.put(cluster)
    return NodeAdmission.Issued(chain: chain, trust: authority.trust)
  }

  /// The invitation of a code that has not been used. It may have expired.
  package static func find(_ code: String, in view: StoreView) -> Invitation? {
    let codeHash = hash(of: code)
    return view.cluster?.dashboard?.invitations.first { $0.codeHash == codeHash }
  }

  /// Whether this cluster has made the code, even if it was used since.
  package static func isGenuine(_ code: String, sealer: SecretSealer, in view: StoreView) -> Bool {
    guard let bytes = Hexadecimal.bytes(code) else { return false }
    return (try? view.cluster?.dashboard?.keys(sealer).open(bytes, for: .invitation)) != nil
  }

  /// - Returns: whether there was an invitation of this name.
  static func withdraw(named name: String, in transaction: inout StoreTransaction) throws -> Bool {
    guard var cluster = transaction.view.cluster else { return false }
    cluster.dashboard?.invitations.removeAll { $0.name == name }
    if cluster == transaction.view.cluster { return false }
    try transaction.put(cluster)
    return true
  }

  private static func hash(of code: String) -> String { Hexadecimal.text(SHA256.hash(data: Array(code.utf8))) }
}

extension Invitation {
  fileprivate func context(serial: String, expiresAt: Timestamp) -> IssuedContext {
    var context = IssuedContext(serial: serial, name: name, role: role, expiresAt: expiresAt)
    context.stacks = stacks
    context.issuer = issuer
    context.isBrowser = true
    return context
  }
}

extension DashboardSettings {
  package func keys(_ sealer: SecretSealer) throws -> SealingKeyring {
    try SealingKeyring(text: String(decoding: try sealer.keys().open(sealedKeys, for: .dashboardKeys), as: UTF8.self))
  }
}
