package import ClusterModel
package import ClusterSecurity
package import ClusterStore
package import X509

/// Admits nodes to the cluster, and renews their certificates. Each decision is made and stored in one transaction.
package struct NodeAdmission: Sendable {
  /// The credentials that a node receives.
  package struct Issued: Sendable {
    package var chain: [Certificate]
    package var trust: TrustBundle
    /// The keys that unseal the authority's key and everything else in the store. Only managers get them.
    package var sealingKeys: SealingKeyring?
  }

  let store: ClusterStore
  let now: @Sendable () -> Timestamp
  package let sealingKeys: @Sendable () throws -> SealingKeyring

  /// - Parameter sealingKeys: returns this manager's sealing keys, or throws if it has none.
  package init(
    store: ClusterStore, now: @escaping @Sendable () -> Timestamp,
    sealingKeys: @escaping @Sendable () throws -> SealingKeyring
  ) {
    self.store = store
    self.now = now
    self.sealingKeys = sealingKeys
  }

  /// Admits a new node that presents a join token. The node is stored as down until it first reports.
  /// - Throws: the reason why the node is refused.
  package func join(token: String, request: [UInt8], node: ClusterNode) async throws -> Issued {
    let keys = try sealingKeys()
    return try await store.update { transaction in
      let view = transaction.view
      let authority = try Self.authority(in: view, keys)
      let stored = view.node(node.id)
      let grant = try Admission(cluster: authority.cluster, trust: authority.trust, now: now()).join(
        token: token, request: request, node: node.id, roles: node.roles, tokens: JoinTokens(Array(view.tokens)),
        stored: stored,
        removedKeys: view.cluster?.removedKeys ?? [])
      if let stored, stored.isManager != (grant.identity.role == .manager) {
        throw WarrenError(
          .alreadyExists,
          "node \(node.id) is in the cluster with another role; remove it first: warren node remove \(node.id), or use another --node-id"
        )
      }
      if stored == nil {
        if grant.identity.role == .manager { try Self.checkAddresses(of: node, in: view) }
        var new = node
        (new.blocks, new.relayLane, new.description.underlay) = ([], nil, nil)
        new.faults = nil
        (new.meta, new.keys, new.authority, new.availability, new.state) = (
          Meta(), grant.keys, authority.pin.text, .active, .down
        )
        new.keysSince = view.cluster?.restoration?.at
        new.message = "it has joined and has not reported yet"
        new.memberID = grant.identity.role == .manager ? try Self.nextMemberID(for: node, &transaction) : 0
        try transaction.put(new)
      }
      return try issue(grant, authority, keys)
    }
  }

  /// - Throws: if a running manager has the same API or Raft address, because peers would then reach the wrong node.
  private static func checkAddresses(of node: ClusterNode, in view: StoreView) throws(WarrenError) {
    for other in view.nodes where other.memberID != 0 && other.state == .ready {
      for (address, theirs, option) in [
        (node.apiAddress, other.apiAddress, "--api-addr"), (node.raftAddress, other.raftAddress, "--bind-addr"),
      ]
      where !address.isEmpty && address == theirs {
        throw WarrenError(
          .alreadyExists,
          "manager \(other.id) is reached at \(address) already; give node \(node.id) an address of its own with \(option), "
            + "or if that manager is gone for good, remove it first: warren node remove \(other.id)")
      }
    }
  }

  /// Allocates a Raft member ID. IDs are never reused, because a former member may already have voted with its ID.
  package static func nextMemberID(for node: ClusterNode, _ transaction: inout StoreTransaction) throws -> UInt64 {
    guard var cluster = transaction.view.cluster else { throw noAuthority }
    if node.description.featureLevel < cluster.featureLevel {
      throw WarrenError(
        .failedPrecondition,
        "node \(node.id) cannot be a manager; its version of Warren cannot read the cluster's data; "
          + "upgrade Warren on \(node.id), then try again")
    }
    cluster.lastMemberID = max(cluster.lastMemberID, transaction.view.nodes.map(\.memberID).max() ?? 0) + 1
    try transaction.put(cluster)
    return cluster.lastMemberID
  }

  /// Renews the certificate of one of this cluster's nodes, even if that certificate has expired.
  /// - Parameter asNewMember: gives a manager that lost its log a new Raft member ID, because it may have voted under
  ///   the old one.
  package func renew(_ peer: VerifiedCertificate, request: [UInt8], asNewMember: Bool = false) async throws -> Issued {
    let keys = try sealingKeys()
    // After a long stop, a manager needs a new certificate before it can announce its version.
    return try await store.updateBeforeMigration { transaction in
      let view = transaction.view
      let authority = try Self.authority(in: view, keys)
      if let node = view.node(peer.identity.node) { try Self.checkSettled(node) }
      let grant = try Admission(cluster: authority.cluster, trust: authority.trust, now: now()).renew(
        peer, request: request, stored: view.node(peer.identity.node), standing: view.standing)
      if var node = view.node(grant.identity.node) {
        (node.keys, node.keysSince) = (grant.keys, view.cluster?.restoration?.at)
        // Count the node as switched to the new authority only when it presents a certificate from that authority.
        // Issuing one is not enough: if the response were lost, dropping the old authority would lock the node out.
        if authority.trust.hasSigned(peer.certificate) { node.authority = authority.pin.text }
        if asNewMember { node.memberID = try Self.newMemberID(of: node, &transaction) }
        try transaction.put(node)
      }
      return try issue(grant, authority, keys)
    }
  }

  /// - Throws: while the node is being removed or demoted, because its role is about to change.
  private static func checkSettled(_ node: ClusterNode) throws(WarrenError) {
    if node.leaving {
      throw WarrenError(
        .failedPrecondition, "node \(node.id) is being removed from the cluster; wait until that is done")
    }
    if node.memberID != 0, !node.isManager {
      throw WarrenError(
        .failedPrecondition, "node \(node.id) is still being taken out of the managers; wait until that is done")
    }
  }

  private static func newMemberID(of node: ClusterNode, _ transaction: inout StoreTransaction) throws -> UInt64 {
    guard node.isManager else {
      throw WarrenError(
        .failedPrecondition, "node \(node.id) is not a manager, so it cannot rejoin as one; start it: warren start")
    }
    guard transaction.view.nodes.contains(where: { $0.id != node.id && $0.isManager && !$0.leaving }) else {
      throw WarrenError(
        .failedPrecondition,
        "\(node.id) is the only manager; there is no other copy of its log; see: warren cluster recover")
    }
    return try nextMemberID(for: node, &transaction)
  }

  /// Issues the client certificate of a user's context.
  package func context(
    request der: [UInt8], role: IssuedContext.Role, validity: Duration
  ) throws -> (name: String, issued: Issued) {
    let request = try CertificateRequest(der: der)
    let authority = try Self.authority(in: store.view, try sealingKeys())
    guard validity >= .seconds(60), validity <= AdminContext.longestValidity else {
      throw WarrenError(
        .invalidArgument,
        "the context's lifetime is out of range; it is from a minute to ten years; leave it out for 90 days")
    }
    let identity = try NodeIdentity(cluster: authority.cluster, node: request.node, role: .init(role))
    let chain = try authority.issue(identity, for: request.publicKey, now: now(), validity: validity)
    return (request.node.rawValue, Issued(chain: chain, trust: authority.trust))
  }

  /// Revokes a certificate by its serial number.
  package func revoke(serial: String, subject: String, expiresAt: Timestamp?) async throws {
    // A serial number is 20 random bytes in hex, without leading zeros. Reject a shortened one, which matches nothing.
    let isSerial = (36...40).contains(serial.utf8.count) && serial.allSatisfy { "0123456789abcdef".contains($0) }
    guard isSerial else {
      throw WarrenError(
        .invalidArgument,
        "\(serial.prefix(80).description.quoted) is not a whole serial number of a certificate; those have about 40 of 0-9 and a-f; see: warren context list"
      )
    }
    // The revocation is kept for as long as the certificate could be valid.
    let last = now() + AdminContext.longestValidity
    let entry = RevokedCertificate(
      serial: serial, subject: String(subject.prefix(200)), expiresAt: min(expiresAt ?? last, last))
    try await store.update { transaction in
      guard var cluster = transaction.view.cluster else { throw Self.noAuthority }
      cluster.contexts.removeAll { $0.serial == serial }
      try transaction.put(cluster.revoking(entry, now: now()))
      guard var context = transaction.view.contexts[Identifier(serial)], context.revokedAt == nil else { return }
      context.revokedAt = now()
      try transaction.put(context)
    }
  }

  /// Issues a join token for nodes of this role.
  package func token(for role: ClusterNode.Role, life: Duration, rotate: Bool) async throws -> (
    secret: JoinSecret, expiresAt: Timestamp
  ) {
    try await store.update { transaction in
      guard let pin = try transaction.view.cluster?.authority.map({ try TrustBundle($0) })?.pins.first else {
        throw Self.noAuthority
      }
      var generator = SystemRandomNumberGenerator()
      let issue = try JoinTokens(Array(transaction.view.tokens)).issue(
        for: role, life: life, rotate: rotate, pin: pin, now: now(), using: &generator)
      for token in issue.removals { try transaction.remove(token) }
      for token in issue.puts { try transaction.put(token) }
      return (issue.secret, issue.expiresAt)
    }
  }

  private func issue(_ grant: Admission.Grant, _ authority: CertificateAuthority, _ keys: SealingKeyring) throws
    -> Issued
  {
    Issued(
      chain: try authority.issue(grant.identity, for: grant.request.publicKey, now: now()), trust: authority.trust,
      sealingKeys: grant.identity.role == .manager ? keys : nil)
  }

  static func authority(in view: StoreView, _ keys: SealingKeyring) throws -> CertificateAuthority {
    guard let cluster = view.cluster, let record = cluster.authority else { throw noAuthority }
    return try CertificateAuthority(record, cluster: cluster.id, sealedWith: keys)
  }

  package static let noAuthority = WarrenError(
    .failedPrecondition, "the cluster has no authority yet; its first manager makes one when it starts; start it")
}
