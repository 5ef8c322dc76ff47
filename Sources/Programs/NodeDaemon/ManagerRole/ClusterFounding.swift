import ClusterModel
import ClusterSecurity
import ClusterStore
import Crypto
import Logging
import RaftStorage

/// Creates what a new cluster needs: its record in the store, its certificate authority and this node's certificate.
///
/// Idempotent: after a crash the next start finishes the work, and nothing is written if everything exists. A store
/// written by a version that had no authority gets a new authority.
struct ClusterFounding {
  let membership: NodeMembership
  let store: ClusterStore
  let logger: Logger

  private var configuration: DaemonConfiguration { membership.configuration }
  private var cluster: ClusterID { membership.storage.identity.clusterID }
  private var directory: SecurityDirectory { configuration.security }

  /// - Returns: the node's credentials, or nil if its keys are unusable. The node then runs without credentials, so
  ///   that its containers can start even though the keys need repair.
  func run() async throws -> NodeCredentials? {
    let hadAuthority = store.view.cluster?.authority != nil
    try await storeCluster(authority: hadAuthority ? nil : newAuthority())
    do { return try ownCredentials() } catch  where hadAuthority {
      logger.error("security.unusable", metadata: ["error": "\(error)"])
      return nil
    }
  }

  private func newAuthority() throws -> AuthorityRecord {
    let record = try CertificateAuthority.create(cluster: cluster, now: .now).record(
      sealedWith: directory.sealingKeys())
    let pins = try TrustBundle(record).pins
    logger.info("authority.created", metadata: ["cluster": "\(cluster)", "pin": "\(pins[0])"])
    return record
  }

  private func storeCluster(authority: AuthorityRecord?) async throws {
    try await store.updateBeforeMigration { transaction in
      var stored = transaction.view.cluster ?? Cluster(id: cluster)
      guard stored.id == cluster else {
        throw WarrenError(
          .dataLoss,
          "the log is of cluster \(cluster) but its state of cluster \(stored.id); restore a copy of the data directory, or start in an empty one"
        )
      }
      if stored.authority == nil { stored.authority = authority }
      stored.lastMemberID = max(stored.lastMemberID, membership.storage.identity.memberID)
      if stored != transaction.view.cluster { try transaction.put(stored) }
    }
  }

  /// Returns the stored credentials if they match this cluster and are not due for renewal, or else issues new ones.
  private func ownCredentials() throws -> NodeCredentials? {
    guard let record = store.view.cluster?.authority else { return nil }
    guard let keys = try directory.keptSealingKeys() else {
      throw WarrenError(.failedPrecondition, "\(directory.sealingKeysFile) is missing; restore a copy of it")
    }
    let authority = try CertificateAuthority(record, cluster: cluster, sealedWith: keys)
    let identity = try NodeIdentity(cluster: cluster, node: configuration.nodeID, role: .manager)
    let kept = try directory.credentials(sealedWith: keys)
    if let kept, kept.identity == identity, kept.trust == authority.trust {
      let schedule = RenewalSchedule(kept.certificate, trust: kept.trust, spread: 0)
      if case .fresh = schedule.state(at: .now) { return kept }
    }
    let key = P256.Signing.PrivateKey()
    let chain = try authority.issue(identity, for: key.publicKey, now: .now)
    let made = try NodeCredentials(chain: chain, key: key, trust: authority.trust)
    try directory.keep(made, sealedWith: keys)
    logger.info(
      "certificate.issued", metadata: ["node": "\(identity.node)", "serial": "\(made.certificate.serialText)"])
    return made
  }
}
