package import ClusterModel

/// Says which roles may call an RPC, and which objects each role may access.
package struct AccessRule: Sendable, Equatable {
  /// The objects that a role may reach.
  package enum Scope: Sendable, Equatable {
    case everything
    /// A node may access only itself, its tasks and their dependencies; the RPC's handler enforces this. A user with
    /// the deployer role may access only that user's stacks.
    case own
  }

  package var admin: Scope?
  package var viewer: Scope?
  package var deployer: Scope?
  package var manager: Scope?
  package var worker: Scope?
  /// Whether callers without a certificate are admitted. The handler then checks their token.
  package var allowsUnauthenticated: Bool
  /// Whether an expired certificate is admitted, so that its node can renew it.
  package var allowsExpired: Bool

  package init(
    admin: Scope? = nil, manager: Scope? = nil, worker: Scope? = nil, allowsUnauthenticated: Bool = false,
    allowsExpired: Bool = false
  ) {
    self.admin = admin
    self.manager = manager
    self.worker = worker
    self.allowsUnauthenticated = allowsUnauthenticated
    self.allowsExpired = allowsExpired
  }

  package func scope(for role: NodeIdentity.Role) -> Scope? {
    switch role {
    case .admin: admin
    case .viewer: viewer
    case .deployer: deployer
    case .manager: manager
    case .worker: worker
    }
  }

  /// - Parameter method: the RPC's name, for errors.
  /// - Throws: `permissionDenied` naming the required and the actual role; `unauthenticated` for a missing or expired
  ///   certificate.
  package func check(_ method: String, by caller: Caller, now: Timestamp) throws(WarrenError) -> Scope {
    if case .peer(let peer) = caller, let end = peer.expiredAt, !allowsExpired {
      throw CertificateRefusal.expired(peer.identity, at: end, now: now).error
    }
    guard let role = caller.role else {
      if allowsUnauthenticated { return .own }
      throw WarrenError(
        .unauthenticated,
        "\(method) needs \(roles); \(caller.words); join the cluster, or import a context: warren context import")
    }
    if let scope = scope(for: role) { return scope }
    let wayIn = role.isNode ? "call as root on a manager, or with an exported context" : "ask an administrator"
    let remedy = admin != nil ? wayIn : "only nodes themselves call this"
    throw WarrenError(.permissionDenied, "\(method) needs \(roles); \(caller.words); \(remedy)")
  }

  private var roles: String {
    let names = NodeIdentity.Role.allCases.filter { scope(for: $0) != nil }.map(\.rawValue)
    if names.isEmpty { return "no certificate, but a token" }
    return names.count == 1 ? "the role \(names[0])" : "one of the roles \(names.joined(separator: ", "))"
  }
}
