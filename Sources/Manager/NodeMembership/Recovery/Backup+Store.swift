package import ClusterModel
package import ClusterSecurity
package import ClusterStore
package import Raft
import SwiftProtobuf
package import WarrenAPI
import WarrenProto

extension Backup {
  /// - Parameter term: at the time; a log that begins with the backup goes on in it.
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

  /// The state, checked as far as a manager can check it: it is of the cluster that the header names, and its authority
  /// opens with the keys.
  /// - Throws: `dataLoss`; nobody can use it then.
  package func view() throws -> StoreView {
    let view = try StoreView(snapshot: state, index: header.index)
    guard let stored = view.cluster, stored.id == cluster, let authority = stored.authority else {
      throw WarrenError(.dataLoss, "the state in the backup is not that of cluster \(cluster); take another backup")
    }
    _ = try CertificateAuthority(authority, cluster: cluster, sealedWith: try sealingKeys())
    return view
  }
}
