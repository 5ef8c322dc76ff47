import ClusterModel
import ClusterSecurity
import Consensus
package import GRPCCore
import NodeMembership
import Raft
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func getClusterInfo(request: Warren_V1_GetClusterInfoRequest, context: ServerContext) async throws
    -> Warren_V1_GetClusterInfoResponse
  {
    let applied = ReadConsistency.mayBeStale ? nil : try await log.readBarrier()
    let view = store.view
    let overview = overview()
    let nodes = view.nodes.filter { $0.memberID != 0 }.indexed(by: \.member)
    let voters = overview.configuration.voters
    func name(of member: MemberID) -> String {
      nodes[member]?.id.rawValue ?? (member == overview.own ? identity.node.rawValue : "member \(member)")
    }
    func address(of member: MemberID) -> String {
      nodes[member]?.raftAddress ?? (member == overview.own ? identity.raftAddress : "")
    }
    return .with {
      $0.clusterID = view.cluster?.id.rawValue ?? ""
      if overview.leader != .none {
        $0.leaderID = name(of: overview.leader)
        $0.leaderAddress = address(of: overview.leader)
      }
      $0.servers = voters.union(overview.configuration.learners).map { member in
        .with {
          $0.id = name(of: member)
          $0.address = address(of: member)
          $0.suffrage = voters.contains(member) ? .voter : .learner
          $0.healthy = overview.isActive(member)
          $0.lag = overview.isLeader ? overview.lag(of: member) : 0
          $0.reportedLeaderID = overview.reportedLeaders[member].map { name(of: $0) } ?? ""
          if let silence = overview.silence[member], member != overview.own { $0.lastContact = silence.wire }
        }
      }.sorted(on: \.id)
      $0.commitIndex = applied ?? overview.commit
      $0.version = identity.version
      $0.authority = StoredTrust(store).trust?.pins.first?.text ?? ""
    }
  }
}
