import ClusterModel
import ClusterStore
import Consensus
import DataRules
package import GRPCCore
import ManagerCore
import NodeMembership
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// Removing nodes and changing their roles. The leader serves these calls, since it knows which managers respond.
extension ManagerAPI {
  private static let removeMethod = "RemoveNode"

  package func removeNode(request: Warren_V1_RemoveNodeRequest, context: ServerContext) async throws
    -> Warren_V1_RemoveNodeResponse
  {
    let own = try AuthorizedCall.ownNode()
    if let own, own.rawValue != request.id {
      throw WarrenError(
        .permissionDenied, "node \(own) may remove itself only, not \(request.id.quoted); ask as an administrator")
    }
    let overview = try await attendance(for: request.id)
    return try await store.updateBeforeMigration { transaction in
      if let earlier = try transaction.outcome(of: Self.removeMethod, requestID: request.requestID) {
        return .with { $0.underWay = transaction.view.node(NodeID(earlier.objectID)) != nil }
      }
      var node = try transaction.view.findNode(request.id)
      if !node.holdsLog { try transaction.view.refuseOutdatedManagers() }
      var volumes = try VolumeUsage.volumeNotes(forRemovalOf: node, force: request.force, in: transaction.view)
      volumes += try StandbyGuards.standbyNotes(forRemovalOf: node.id, force: request.force, in: transaction.view)
      let rules = MembershipRules(view: transaction.view, overview: overview)
      let notes = try rules.removal(of: node, force: request.force, isOwnWish: own != nil) + volumes
      try Self.countOnOthers(than: node, &transaction)
      if node.memberID == 0 {
        try NodeRemoval.removeNode(node, in: &transaction)
      } else if !node.leaving || node.forced != request.force {
        // A manager is only marked as leaving here. It must be removed from Raft first, and that membership change may
        // need its own vote.
        (node.leaving, node.forced) = (true, node.forced || request.force)
        try transaction.put(node)
      }
      try transaction.remember(Self.removeMethod, requestID: request.requestID, object: node.id.rawValue)
      return .with {
        $0.notes = notes
        $0.underWay = node.memberID != 0
      }
    }
  }

  /// Makes the transaction conflict with any concurrent change to another manager. Otherwise two managers could be
  /// removed at once, each on the assumption that the other stays to keep the quorum.
  private static func countOnOthers(than node: ClusterNode, _ transaction: inout StoreTransaction) throws {
    guard node.memberID != 0 else { return }
    for other in transaction.view.nodes where other.memberID != 0 && other.id != node.id {
      try transaction.check(other)
    }
  }

  /// Returns the state of the Raft members, for checking that a change to `node` keeps the quorum. If `node` is a
  /// manager, the other managers are polled first. A change to a worker cannot affect the quorum.
  private func attendance(for node: String) async throws(WarrenError) -> RaftOverview {
    if (try? store.view.findNode(node))?.memberID == 0 { return overview() }
    let overview = await rollCall()
    // A deposed leader gets no answers, and would wrongly count the other managers as lost.
    guard overview.isLeader else { throw LeaderForwarding.moved }
    return overview
  }

  /// This call is idempotent, so it needs no request id.
  package func changeNodeRole(
    request: Warren_V1_ChangeNodeRoleRequest, context: ServerContext
  ) async throws -> Warren_V1_ChangeNodeRoleResponse {
    guard [.manager, .worker].contains(request.role) else {
      throw WarrenError(
        .invalidArgument, "the update of node \(request.id.quoted) is not valid; its role is neither manager nor worker"
      )
    }
    // A node may demote itself, which it does if it cannot start as a manager after a promotion.
    if let own = try AuthorizedCall.ownNode(), own.rawValue != request.id || request.role != .worker || request.force {
      throw WarrenError(.permissionDenied, "node \(own) may only demote itself; ask as an administrator")
    }
    let overview = try await attendance(for: request.id)
    let now = store.now()
    let (node, notes) = try await store.updateBeforeMigration { transaction -> (ClusterNode, [String]) in
      let stored = try transaction.view.findNode(request.id)
      var node = stored
      let rules = MembershipRules(view: transaction.view, overview: overview)
      let notes: [String]
      if request.role == .manager {
        try transaction.view.refuseOutdatedManagers()
        notes = try rules.promotion(of: node)
        if !node.isManager {
          node.roles.insert(.manager)
          node.memberID = try NodeAdmission.nextMemberID(for: node, &transaction)
          // Assume the default Raft address. The node reports its real one as soon as it connects.
          node.raftAddress = "\(node.description.hostname):7946"
        }
      } else {
        notes = try rules.demotion(of: node, force: request.force)
        try Self.countOnOthers(than: node, &transaction)
        // A manager that drains itself is recorded as `drainedByAdministrator`. Clear that flag, or the node could not
        // reactivate itself once it is a worker.
        if node.isManager {
          node.roles = [.worker]
          node.forced = request.force
          node.drainedByAdministrator = false
        }
      }
      // Record no pending restart for a manager that does not respond. A lost manager is often demoted before it is
      // removed, and it will never restart.
      let isSilent = stored.isManager && !overview.isActive(stored.member)
      if node.isManager != stored.isManager, !isSilent {
        node.orderedRestart = OrderedRestart(.roleChange, orderedAt: now)
      }
      if node != stored { try transaction.put(node) }
      return (node, notes)
    }
    return .with {
      $0.node = node.wire
      $0.notes = notes
    }
  }
}
