package import ClusterModel
import ClusterSecurity
package import ClusterStore
import Logging
package import ManagerCore

/// Replacing the cluster's authority: begun by a person, ended by the leader when every node has shown a certificate of
/// the new one.
package enum AuthorityRotation {
  /// How far it is.
  package struct State: Sendable, Equatable {
    /// Of the authority that signs now.
    package var pin: String
    package var isUnderWay: Bool
    /// Nodes that have not asked for a certificate with one of it yet.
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

  /// Until cancelled.
  package static func run(in loops: LoopContext) async {
    await LeaderLoop("rotate-authority", in: loops).run(wakingOn: [.node, .cluster]) {
      let pin = try await loops.store.update(in: loops.term) { try finishIfDone(in: &$0) }
      if let pin { loops.logger.info("authority.replaced", metadata: ["pin": "\(pin)"]) }
      return .done
    }
  }

  /// - Returns: the pin of the new authority, if the old one was dropped.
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
  /// From now on certificates are signed by a new authority, and those of the old one count until all nodes have one of
  /// the new.
  ///
  /// Changes nothing while that is under way: who asks may do so again because the first answer was lost.
  package func rotateAuthority() async throws {
    let keys = try sealingKeys()
    try await store.update { transaction in
      guard var cluster = transaction.view.cluster else { throw Self.noAuthority }
      let authority = try Self.authority(in: transaction.view, keys)
      if authority.trust.isRotating { return }
      cluster.authority = try authority.rotated(now: now()).record(sealedWith: keys.shared(in: transaction.view))
      // The rotation makes them all invalid.
      cluster.contexts = []
      for context in transaction.view.contexts { try transaction.remove(context) }
      try transaction.put(cluster)
    }
  }
}
