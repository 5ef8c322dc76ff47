package import ClusterModel
import ClusterSecurity
import ClusterStore
import WarrenAPI
package import X509

/// Reports certificates that expire soon: those of nodes, of client contexts, and of the cluster's CA.
package enum CertificateConditions {
  /// How long before expiry a certificate is reported. Nodes renew at half the lifetime, so by then renewal has been
  /// failing for weeks.
  private static let warningTime = Duration.seconds(14 * 86_400)

  /// The certificate's expiry if it is within `warningTime`; otherwise nil.
  package static func nearExpiry(of certificate: Certificate, now: Timestamp) -> Timestamp? {
    certificate.expiresAt - now < warningTime ? certificate.expiresAt : nil
  }

  static func find(_ inputs: ConditionInputs) -> [Condition] {
    func expiry(_ kind: String, _ subject: ConditionSubject, at end: Timestamp?, next: String) -> Condition? {
      guard let end, end - inputs.now < warningTime else { return nil }
      let owner = subject == .cluster ? "the cluster's authority" : "\(subject)"
      let verb = end < inputs.now ? "expired" : "expires"
      var condition = Condition(
        kind, .warning, subject, since: end + warningTime * -1,
        summary: "the certificate of \(owner) \(verb) at \(end.wire.rfc3339)", nextStep: next)
      if subject.isNode { condition.nodes = [NodeID(subject.name)] }
      return condition
    }
    let cluster = inputs.view.cluster
    let nodes = inputs.view.nodes.filter { $0.state == .ready }.map {
      expiry(
        "certificate-expiring", .node($0.id), at: $0.reportedFaults.certificateExpiresAt,
        next: "the log of \($0.id) says why it is not renewed")
    }
    let contexts = (cluster?.contexts ?? []).map {
      expiry(
        "context-expiring", ConditionSubject("context", $0.name), at: $0.expiresAt,
        next: "warren context export FILE --name \($0.name), or if unused: warren access revoke \($0.serial)")
    }
    let root = cluster?.authority?.roots.first.flatMap { try? Certificate(derEncoded: $0) }
    let authority = expiry("certificate-expiring", .cluster, at: root?.expiresAt, next: "warren cluster rotate-ca")
    return (nodes + contexts + [authority]).compactMap(\.self) + endingLogins(inputs)
  }

  /// Reports the dashboard logins that are in use and end soon, unless their user has a later one in such a browser.
  private static func endingLogins(_ inputs: ConditionInputs) -> [Condition] {
    let logins = inputs.view.contexts.filter { $0.isBrowser && $0.isValid(at: inputs.now) }
    func browser(_ login: IssuedContext) -> [String] { [login.name, String(login.client.prefix { $0 != "," })] }
    return logins.filter { login in
      login.renewalTime <= inputs.now && login.lastUsedAt.map { inputs.now - $0 < warningTime } == true
        && !logins.contains { browser($0) == browser(login) && $0.expiresAt > login.expiresAt }
    }.map { login in
      let options = ["--role \(login.role)"] + login.stacks.map { "--stack \($0)" }
      return Condition(
        "login-expiring", .warning, ConditionSubject("context", login.name), incident: "login \(login.id)",
        since: login.renewalTime,
        summary: "a dashboard login of \(login.name) ends at \(login.expiresAt.wire.rfc3339)",
        nextStep: "warren access invite \(login.name) \(options.joined(separator: " ")), "
          + "or if unused: warren access revoke \(login.id)")
    }
  }
}
