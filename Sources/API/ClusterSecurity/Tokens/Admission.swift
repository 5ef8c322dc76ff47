package import ClusterModel

/// Decides which nodes get a certificate. For each `Grant` returned, the caller must issue the certificate
/// (`CertificateAuthority.issue`) and save the grant's `keys` in the stored node, both in one transaction.
package struct Admission: Sendable {
  /// An approved certificate request.
  package struct Grant: Sendable {
    package var identity: NodeIdentity
    package var request: CertificateRequest
    /// The fingerprints of the keys that the node may use from now on. Store them in `ClusterNode.keys`.
    package var keys: [String]
  }

  let cluster: ClusterID
  let pins: [AuthorityPin]
  let now: Timestamp

  package init(cluster: ClusterID, trust: TrustBundle, now: Timestamp) {
    self.cluster = cluster
    pins = trust.pins
    self.now = now
  }

  /// Admits an unauthenticated node that has a join token.
  ///
  /// A node may repeat its request with the same key, since the answer may be lost. A request with another key cannot
  /// take the node's name.
  /// - Parameters:
  ///   - roles: the roles that the node asks for.
  ///   - stored: the existing node of that name, if any.
  ///   - removedKeys: the keys of removed nodes, so that replaying their requests does not bring them back.
  package func join(
    token text: String, request der: [UInt8], node: NodeID, roles: Set<ClusterNode.Role>, tokens: JoinTokens,
    stored: ClusterNode?,
    removedKeys: [String] = []
  ) throws(WarrenError) -> Grant {
    let role: ClusterNode.Role = roles.contains(.manager) ? .manager : .worker
    try tokens.check(JoinSecret(text), for: role, pins: pins, now: now)
    let request = try request(der, of: node)
    if removedKeys.contains(request.keyFingerprint) {
      throw WarrenError(
        .permissionDenied,
        "node \(node) uses the key of a removed node; to generate a new key, empty its data directory")
    }
    if let stored, !stored.keys.contains(request.keyFingerprint) {
      throw WarrenError(
        .alreadyExists,
        "there is a node \(node) in the cluster already; a machine with another key has that name; "
          + "choose another with --node-id, or if that one is gone for good, remove it first: warren node remove \(node)"
      )
    }
    return Grant(
      identity: try NodeIdentity(cluster: cluster, node: node, role: role == .manager ? .manager : .worker),
      request: request,
      keys: stored?.keys ?? [request.keyFingerprint])
  }

  /// Approves the renewal of a node's certificate, which may have expired up to `RenewalSchedule.grace` ago. The TLS
  /// handshake has already proved that the node holds the certificate's private key.
  ///
  /// The new certificate is for the same node, with the role that the store now records for it.
  package func renew(_ peer: VerifiedCertificate, request der: [UInt8], stored: ClusterNode?, standing: Standing)
    throws(WarrenError) -> Grant
  {
    guard peer.identity.role.isNode else {
      throw WarrenError(
        .permissionDenied,
        "the certificate of \(peer.identity) is not renewed; only nodes' are; export a new context on a manager: warren context export"
      )
    }
    do { try standing.check(peer, mayChangeRole: true) } catch { throw error.error }
    guard let stored else { throw CertificateRefusal.unknownNode(peer.identity).error }
    let request = try request(der, of: peer.identity.node)
    // Keep the node's current key valid until the node starts to use its new key.
    var keys = [request.keyFingerprint]
    if !keys.contains(peer.keyFingerprint) { keys.append(peer.keyFingerprint) }
    return Grant(
      identity: try NodeIdentity(
        cluster: cluster, node: stored.id, role: stored.roles.contains(.manager) ? .manager : .worker),
      request: request,
      keys: keys)
  }

  private func request(_ der: [UInt8], of node: NodeID) throws(WarrenError) -> CertificateRequest {
    let request = try CertificateRequest(der: der)
    guard request.node == node else {
      throw WarrenError(
        .permissionDenied,
        "the certificate request is of \(request.node.rawValue.quoted), not of \(node); a node can only ask for its own"
      )
    }
    return request
  }
}
