package import ClusterModel
import Raft

/// The cluster, node and member that a log belongs to. It is written once, when the database is created.
package struct LogIdentity: Sendable, Equatable {
  package var clusterID: ClusterID
  package var nodeID: NodeID
  /// The Raft member ID, which is never reused within a cluster.
  package var memberID: UInt64

  package init(clusterID: ClusterID, nodeID: NodeID, memberID: UInt64 = 1) {
    self.clusterID = clusterID
    self.nodeID = nodeID
    self.memberID = memberID
  }

  /// The Raft configuration that contains only this member.
  var alone: ConfigurationState { ConfigurationState(voters: [MemberID(rawValue: memberID)]) }

  func checksum(format: UInt64) -> UInt32 {
    CRC32C.checksum(of: [format, memberID], and: Array("\(clusterID.rawValue)\0\(nodeID.rawValue)".utf8))
  }
}
