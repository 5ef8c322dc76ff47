package import ClusterModel
package import ClusterStore
package import Consensus
import Orchestration
import Raft

/// Decides whether a node may be removed or change its role now. Pure; called inside the transaction that makes the
/// change.
package struct MembershipRules {
  /// The default API and Raft ports, which a promoted node listens on unless it was given others.
  private static let ports: Set<UInt16> = [OwnPort.api.port, OwnPort.raft.port]

  let view: StoreView
  /// The state of the Raft members. It must come from the leader, since only the leader knows which are reachable.
  let overview: RaftOverview

  package init(view: StoreView, overview: RaftOverview) {
    self.view = view
    self.overview = overview
  }

  /// - Parameter isOwnWish: whether the node itself asks, as it does in `warren leave`.
  /// - Returns: notes for the user.
  /// - Throws: the reason why the node may not be removed.
  package func removal(of node: ClusterNode, force: Bool, isOwnWish: Bool = false) throws(WarrenError) -> [String] {
    let isMember = node.memberID != 0
    let notes = isMember ? try withoutManager(node, force: force, doing: "removing") : []
    if force { return notes }
    let tasks = view.tasks(onNode: node.id).count { $0.isPlaced && $0.isMeantToRun && !$0.status.state.isTerminal }
    if node.state == .ready, tasks > 0 {
      throw WarrenError(
        .failedPrecondition,
        "node \(node.id) is up and runs \(counted(tasks, "task")); "
          + "removing it would stop them before others run in their place; "
          + "move them first (warren node drain \(node.id)), or use --force")
    }
    if node.state == .ready, !isMember, !isOwnWish {
      throw WarrenError(
        .failedPrecondition,
        "node \(node.id) is up; a worker is removed when it is down; let it leave by itself (there: warren leave), stop its daemon, or use --force"
      )
    }
    return notes
  }

  package func demotion(of node: ClusterNode, force: Bool) throws(WarrenError) -> [String] {
    if node.leaving { throw Self.isLeaving(node) }
    return node.isManager ? try withoutManager(node, force: force, doing: "demoting") : []
  }

  package func promotion(of node: ClusterNode) throws(WarrenError) -> [String] {
    if node.leaving { throw Self.isLeaving(node) }
    if node.isManager { return [] }
    if node.memberID != 0 {
      throw WarrenError(
        .failedPrecondition, "node \(node.id) is still being taken out of the managers; try again in a moment")
    }
    guard node.state == .ready else {
      throw WarrenError(
        .failedPrecondition,
        "node \(node.id) is down, so it cannot become a manager; start it there first: warren start")
    }
    for task in view.tasks(onNode: node.id) where !task.status.state.isTerminal {
      if let port = task.spec.ports.first(where: {
        $0.transport == .tcp && Self.ports.contains($0.hostPort) && !$0.hostIP.hasPrefix("127.")
      }) {
        throw WarrenError(
          .failedPrecondition,
          "service \(task.serviceName) publishes port \(port.hostPort) on node \(node.id), where others would look for the manager; "
            + "publish another, or move it to other nodes first: warren node drain \(node.id)")
      }
    }
    return Self.notes(managers: lasting(without: nil).count + 1)
  }

  private static func isLeaving(_ node: ClusterNode) -> WarrenError {
    WarrenError(
      .failedPrecondition, "node \(node.id) is being removed from the cluster; wait until that is done, then rejoin it")
  }

  /// Returns the managers that are not being removed, except for `node`.
  private func lasting(without node: NodeID?) -> [ClusterNode] {
    view.nodes.filter { $0.isLastingManager && $0.memberID != 0 && $0.id != node }
  }

  private func withoutManager(_ node: ClusterNode, force: Bool, doing: String) throws(WarrenError) -> [String] {
    let rest = lasting(without: node.id)
    guard !rest.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "\(node.id) is the only manager; without one there is no cluster; make a manager of another node first: warren node promote NODE"
      )
    }
    // A learner has no vote, so its liveness does not matter yet.
    let voters = rest.filter { overview.configuration.voters.contains($0.member) }
    let isVoter = overview.configuration.voters.contains(node.member)
    let there = voters.count { overview.isActive($0.member) }
    let needed = voters.count / 2 + 1
    guard isVoter, there < needed else { return Self.notes(managers: rest.count) }
    let missing = voters.filter { !overview.isActive($0.member) }.map(\.id.rawValue).sorted()
    let consequence =
      "\(doing) \(node.id) leaves \(voters.count) managers that vote, of which \(needed) have to be there and \(there) \(there == 1 ? "is" : "are"): "
      + "nothing could be changed until \(missing.isEmpty ? "one joins" : "more of \(missing.joined(separator: ", ")) are back")"
    // Even a forced change needs a remaining voter, so that some manager can lead afterwards.
    if force, !voters.isEmpty { return ["it was forced: \(consequence)"] }
    let remedy =
      missing.first.map {
        "start \(missing.joined(separator: ", ")) again, or remove it first: warren node remove \($0)"
      }
      ?? "wait until another has caught up, or let one join"
    throw WarrenError(.failedPrecondition, "\(consequence); \(remedy)")
  }

  /// Returns a note for the user if the number of managers is even.
  package static func notes(managers count: Int) -> [String] {
    guard count.isMultiple(of: 2) else { return [] }
    return ["\(count) managers tolerate no more failures than \(count - 1) would; add one, or remove one"]
  }
}
