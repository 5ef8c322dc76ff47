package import ClusterModel
import X509

/// Checks against the store whether a certificate's holder still belongs to the cluster. Every call is checked.
package struct Standing: Sendable {
  package struct Node: Sendable, Equatable {
    package var roles: Set<ClusterNode.Role>
    /// The fingerprints of the keys that the node's certificates may have.
    package var keys: [String]
    /// A copy of `ClusterNode.keysSince`, which matters only after the cluster is restored from a backup.
    package var keysSince: Timestamp?

    package init(_ node: ClusterNode) {
      roles = node.roles
      keys = node.keys
      keysSince = node.keysSince
    }
  }

  private let revoked: Set<String>
  private let removedKeys: Set<String>
  private let restoration: Cluster.Restoration?
  private let node: @Sendable (NodeID) -> Node?

  /// - Parameters:
  ///   - restoration: the period between a backup and its restore. The store has no record of the certificates issued
  ///     in that period.
  ///   - node: looks a node up; returns nil if it is not in the cluster.
  package init(
    revoked: [RevokedCertificate], removedKeys: [String] = [], restoration: Cluster.Restoration? = nil,
    node: @escaping @Sendable (NodeID) -> Node?
  ) {
    self.revoked = Set(revoked.map(\.serial))
    self.removedKeys = Set(removedKeys)
    self.restoration = restoration
    self.node = node
  }

  /// - Parameter mayChangeRole: whether to accept a node whose role has changed, so that it can renew its certificate.
  /// - Throws: the reason why the holder is refused although its certificate is valid.
  package func check(_ peer: VerifiedCertificate, mayChangeRole: Bool = false) throws(CertificateRefusal) {
    if revoked.contains(peer.serial) { throw .revoked(peer.identity, serial: peer.serial) }
    guard peer.identity.role.isNode else { return }
    let node = node(peer.identity.node)
    let isItsKey = node?.keys.contains(peer.keyFingerprint) == true
    // A key can belong both to this node and to a removed node: the machine may first have tried to join under another
    // name, which was then removed. So refuse a removed key only if this node does not list it.
    if !isItsKey, removedKeys.contains(peer.keyFingerprint) { throw .removed(peer.identity) }
    guard let node else { throw .unknownNode(peer.identity) }
    guard isItsKey || isFromTheGap(peer, of: node) else { throw .replaced(peer.identity) }
    // A node with both roles has a manager certificate. Only a node that is just a worker has a worker certificate.
    let isManager = node.roles.contains(.manager)
    guard mayChangeRole || isManager == (peer.identity.role == .manager) else { throw .roleChanged(peer.identity) }
  }

  /// Whether to accept a worker's certificate whose key the store lost when the cluster was restored from a backup. The
  /// certificate must have been issued between the backup and the restore. It is refused if the store has since
  /// recorded a newer key for the node, from another such certificate or from a machine that joined under that name.
  private func isFromTheGap(_ peer: VerifiedCertificate, of node: Node) -> Bool {
    guard let restoration, peer.identity.role == .worker else { return false }
    let issued = Timestamp(peer.certificate.notValidBefore) + CertificateAuthority.clockTolerance
    return issued >= restoration.from && issued <= restoration.at && node.keysSince.map { $0 < issued } ?? true
  }
}

extension Cluster {
  /// How long a revocation is kept after its certificate has expired, since the managers' clocks may disagree.
  private static let memoryOfRevocations = Duration.seconds(365 * 86_400)

  /// The cluster with this revocation added, and without the revocations of certificates that expired long ago.
  package func revoking(_ certificate: RevokedCertificate, now: Timestamp) -> Cluster {
    var cluster = self
    cluster.revoked.removeAll { now - $0.expiresAt > Self.memoryOfRevocations || $0.serial == certificate.serial }
    cluster.revoked.append(certificate)
    return cluster
  }
}
