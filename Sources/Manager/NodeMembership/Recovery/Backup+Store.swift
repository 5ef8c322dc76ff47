package import ClusterModel
package import ClusterSecurity
package import ClusterStore
package import Raft
import SwiftProtobuf
package import WarrenAPI
import WarrenProto

extension Backup {
  /// - Parameter term: the current Raft term. A log that is restored from this backup continues in this term.
  package init(
    _ view: StoreView, term: Term, madeBy node: NodeID, version: String, at now: Timestamp, keys: SealingKeyring
  ) throws {
    guard let cluster = view.cluster else {
      throw WarrenError(.failedPrecondition, "there is no cluster yet that could be backed up; try again")
    }
    let state = try view.encodeSnapshot()
    let header = Warren_V1_BackupHeader.with {
      $0.clusterID = cluster.id.rawValue
      $0.madeAt = now.wire
      $0.nodeID = node.rawValue
      $0.version = version
      $0.index = view.index
      $0.term = term
      $0.sealingKeys = keys.text
      $0.size = UInt64(state.count)
    }
    self.init(header: header, state: state)
  }

  /// Decodes the state, and checks that it belongs to the header's cluster and that the keys unseal its authority.
  /// - Throws: `dataLoss` if the backup is unusable.
  package func view() throws -> StoreView {
    let view = try StoreView(snapshot: state, index: header.index)
    guard let stored = view.cluster, stored.id == cluster, let authority = stored.authority else {
      throw WarrenError(.dataLoss, "the state in the backup is not that of cluster \(cluster); take another backup")
    }
    _ = try CertificateAuthority(authority, cluster: cluster, sealedWith: try sealingKeys())
    return view
  }
}
