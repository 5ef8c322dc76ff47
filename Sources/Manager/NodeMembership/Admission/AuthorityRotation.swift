package import ClusterModel
import ClusterSecurity
package import ClusterStore
import Logging
package import ManagerCore

/// Replaces the cluster's certificate authority. A user starts the rotation, and the leader ends it once every node has
/// presented a certificate of the new authority.
package enum AuthorityRotation {
  package struct State: Sendable, Equatable {
    /// The fingerprint of the certificate authority that signs new certificates.
    package var pin: String
    package var isUnderWay: Bool
    /// The nodes that have not yet authenticated a renewal with a certificate from the new authority.
    package var waitingFor: [NodeID]

    /// - Throws: `failedPrecondition` when the cluster has no authority.
    package init(_ view: StoreView) throws(WarrenError) {
      guard let record = view.cluster?.authority else { throw NodeAdmission.noAuthority }
      let trust = try TrustBundle(record)
      let pin = trust.pins[0].text
      self.pin = pin
      isUnderWay = trust.isRotating
      waitingFor = isUnderWay ? view.nodes.filter { !$0.keys.isEmpty && $0.authority != pin }.map(\.id).sorted() : []
    }
  }

  /// Runs until cancelled.
  package static func run(in loops: LoopContext) async {
    await LeaderLoop("rotate-authority", in: loops).run(wakingOn: [.node, .cluster]) {
      let pin = try await loops.store.update(in: loops.term) { try finishIfDone(in: &$0) }
      if let pin { loops.logger.info("authority.replaced", metadata: ["pin": "\(pin)"]) }
      return .done
    }
  }

  /// Drops the old authority if all nodes have switched. Returns the new authority's fingerprint in that case.
  private static func finishIfDone(in transaction: inout StoreTransaction) throws -> String? {
    guard var cluster = transaction.view.cluster, let record = cluster.authority else { return nil }
    let state = try State(transaction.view)
    guard state.isUnderWay, state.waitingFor.isEmpty else { return nil }
    cluster.authority = AuthorityRecord(roots: [record.roots[0]], links: [], sealedKey: record.sealedKey)
    try transaction.put(cluster)
    return state.pin
  }
}

extension NodeAdmission {
  /// Starts signing with a new authority. Old certificates stay valid until every node has a new one.
  ///
  /// Does nothing if a rotation is already under way, because the caller may be retrying after a lost response.
  package func rotateAuthority() async throws {
    let keys = try sealingKeys()
    try await store.update { transaction in
      guard var cluster = transaction.view.cluster else { throw Self.noAuthority }
      let authority = try Self.authority(in: transaction.view, keys)
      if authority.trust.isRotating { return }
      cluster.authority = try authority.rotated(now: now()).record(sealedWith: keys.shared(in: transaction.view))
      // The rotation invalidates all client certificates, so delete their records.
      cluster.contexts = []
      for context in transaction.view.contexts { try transaction.remove(context) }
      // Whoever had a stolen certificate could otherwise use an open invitation to log in under the new authority.
      cluster.dashboard?.invitations = []
      try transaction.put(cluster)
    }
  }
}
