package import ClusterModel

/// The caller of an API method.
package enum Caller: Sendable, Equatable {
  /// A caller without a verified certificate.
  case stranger
  /// The root user on a manager's machine, calling through the unix socket.
  case local
  case peer(VerifiedCertificate)
  /// A caller whose call another manager has forwarded.
  case forwarded(NodeIdentity, by: NodeIdentity)

  /// The metadata key in which a forwarding manager names the original caller.
  package static let forwardedKey = "warren-forwarded-for"
  /// The value of `forwardedKey` for a caller without an identity.
  private static let forwardedStranger = "stranger"

  /// - Parameters:
  ///   - peer: nil if the connection has no verified certificate.
  ///   - forwarded: the metadata's values for `forwardedKey`.
  /// - Throws: `permissionDenied` if anyone but a manager claims to forward a call.
  package init(peer: VerifiedCertificate?, forwarded: [String]) throws(WarrenError) {
    guard !forwarded.isEmpty else {
      self = peer.map { .peer($0) } ?? .stranger
      return
    }
    guard let peer, peer.identity.role == .manager, peer.expiredAt == nil else {
      throw WarrenError(
        .permissionDenied,
        "\(peer.map { "\($0.identity)" } ?? "a stranger") cannot call as another user; only managers forward calls; call with your own certificate"
      )
    }
    if forwarded == [Self.forwardedStranger] {
      self = .stranger
      return
    }
    guard forwarded.count == 1, let identity = forwarded.first.flatMap({ NodeIdentity(uri: $0) }),
      identity.cluster == peer.identity.cluster
    else {
      throw WarrenError(
        .permissionDenied, "\(peer.identity) forwarded a call from an unknown caller; upgrade that manager")
    }
    self = .forwarded(identity, by: peer.identity)
  }

  /// Returns the metadata value that identifies this caller when its call is forwarded to another manager.
  /// - Parameter manager: the forwarding manager. A local caller appears as an administrator named after this manager.
  package func forwardedValue(by manager: NodeIdentity) throws(WarrenError) -> String {
    switch self {
    case .stranger: Self.forwardedStranger
    case .local: try NodeIdentity(cluster: manager.cluster, node: manager.node, role: .admin).uri
    case .peer(let peer): peer.identity.uri
    case .forwarded(let identity, _): identity.uri
    }
  }

  /// The caller's role; nil for a stranger.
  package var role: NodeIdentity.Role? { self == .local ? .admin : identity?.role }

  /// The identity in the caller's certificate; nil for strangers and local callers, who have none.
  package var identity: NodeIdentity? {
    switch self {
    case .stranger, .local: nil
    case .peer(let peer): peer.identity
    case .forwarded(let identity, _): identity
    }
  }

  var words: String {
    switch self {
    case .stranger: "the caller has no certificate of this cluster"
    case .local: "the caller is root here, in the role admin"
    case .peer(let peer): "\(peer.identity.node) has the role \(peer.identity.role.rawValue)"
    case .forwarded(let identity, let manager):
      "\(identity.node) (through \(manager.node)) has the role \(identity.role.rawValue)"
    }
  }
}
