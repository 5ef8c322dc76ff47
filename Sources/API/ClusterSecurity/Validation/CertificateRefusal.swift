package import ClusterModel

/// The reason why a presented certificate is refused.
package enum CertificateRefusal: Error, Sendable, Equatable {
  case missing
  /// The data is not a certificate, or the chain exceeds the size limits.
  case malformed(String)
  /// No chain leads to a root of this cluster. `claims` is the certificate's unverified identity.
  case untrusted(claims: NodeIdentity?, issuer: String)
  case expired(NodeIdentity, at: Timestamp, now: Timestamp)
  case notYetValid(NodeIdentity, from: Timestamp, now: Timestamp)
  /// The cluster's authority signed the certificate, but it identifies no node or user.
  case notAnIdentity(String)
  /// A client certificate was presented by a server, or the reverse.
  case wrongPurpose(NodeIdentity)
  case foreignCluster(NodeIdentity, ClusterID)
  case revoked(NodeIdentity, serial: String)
  /// A user's certificate was signed by an authority that is being replaced, whose key may be stolen.
  case outdated(NodeIdentity)
  /// The cluster has no node with this name.
  case unknownNode(NodeIdentity)
  /// The certificate's key belongs to a node that was removed from the cluster.
  case removed(NodeIdentity)
  /// The node has since rejoined with another key.
  case replaced(NodeIdentity)
  /// The node's role has changed since the certificate was issued.
  case roleChanged(NodeIdentity)

  /// What happened, why, and what to do next. The text has no secrets, so both sides may see it.
  package var message: String {
    switch self {
    case .missing: "a client certificate is required; join the cluster, or import a context"
    case .malformed(let what): "the certificate shown is not usable; \(what); join again, or import the context again"
    case .untrusted(let claims?, let issuer):
      "the certificate shown is not of this cluster; it says \(claims) of cluster \(claims.cluster) and is signed by \(issuer.quoted), "
        + "which is not trusted here; join this cluster, or reach the other one"
    case .untrusted(nil, let issuer):
      "the certificate shown is not of this cluster; it is signed by \(issuer.quoted), which is not trusted here; join this cluster"
    case .expired(let identity, let end, let now):
      "the certificate of \(identity) has expired; it was valid until \(end.text) and it is \(now.text) here; "
        + (identity.role.isNode ? "renew it, join again," : "ask an administrator for another context,")
        + " or correct the clocks"
    case .notYetValid(let identity, let start, let now):
      "the certificate of \(identity) is not valid yet; it is from \(start.text) on and it is \(now.text) here: "
        + "the clocks are at least \(ClockDifference.amount(start - now)) apart; correct them"
    case .notAnIdentity(let what): "the certificate has no identity; \(what); join the cluster, or import a context"
    case .wrongPurpose(let identity):
      "the certificate of \(identity) is not made for this side of a connection; reach a manager with it"
    case .foreignCluster(let identity, let cluster):
      "the certificate of \(identity) is of cluster \(identity.cluster), this is cluster \(cluster); reach the other one"
    case .revoked(let identity, let serial):
      "certificate \(serial) of \(identity) was revoked; ask an administrator for another"
    case .outdated(let identity):
      "the certificate of \(identity) is of the authority that is being replaced; export another context on a manager ('warren context export')"
    case .unknownNode(let identity):
      "\(identity) is not a cluster node; it was removed, or never joined; join with a token of 'warren cluster join-token'"
    case .removed(let identity):
      "\(identity) was removed from the cluster; to use this machine again, rejoin it with a token of 'warren cluster join-token'"
    case .replaced(let identity):
      "another machine is now \(identity); it joined under this name with a key of its own; join under another name (--node-id)"
    case .roleChanged(let identity): "\(identity.node) is no longer a \(identity.role.rawValue); renew its certificate"
    }
  }

  package var error: WarrenError {
    if case .removed = self { return WarrenError(.unauthenticated, message, reason: .nodeRemoved) }
    if case .revoked = self { return WarrenError(.unauthenticated, message, reason: .certificateRevoked) }
    return WarrenError(.unauthenticated, message)
  }
}
