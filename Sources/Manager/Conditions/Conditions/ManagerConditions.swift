import ClusterModel
import ClusterStore
import Consensus
import ManagerCore
import NodeMembership
import Raft

/// The conditions of the quorum, and of the managers as members of Raft.
enum ManagerConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let group = inputs.raft.configuration.voters.union(inputs.raft.configuration.learners)
    let managers = inputs.view.nodes.filter { $0.memberID != 0 && group.contains($0.member) }
    return ([quorum(managers, inputs)] + managers.map { fault(of: $0, inputs) }).compactMap(\.self)
  }

  private static func quorum(_ managers: [ClusterNode], _ inputs: ConditionInputs) -> Condition? {
    let raft = inputs.raft
    let voters = raft.configuration.voters
    let away = managers.filter { voters.contains($0.member) && !raft.isActive($0.member) }
    let spare = voters.count - away.count - (voters.count / 2 + 1)
    let names = away.map(\.id).abridgedList
    let since = away.map { lastContact(with: $0, inputs) }.max() ?? inputs.now
    var condition: Condition
    if raft.leader == .none || spare < 0 {
      condition = Condition(
        "no-quorum", .critical, .cluster, incident: "quorum", since: since,
        summary: "this manager reaches no quorum\(away.isEmpty ? "" : " (unreachable: \(names))"); "
          + "containers keep running, and this list may be out of date",
        nextStep: "start the missing managers, or repair the network; see 'warren cluster info --stale'")
    } else if spare == 0, !away.isEmpty {
      condition = Condition(
        "quorum-at-risk", .warning, .cluster, incident: "quorum", since: since,
        summary: "\(voters.count - away.count) of \(voters.count) managers are up; losing another loses the quorum",
        nextStep: "bring back \(names); see 'warren cluster info'")
    } else {
      return nil
    }
    condition.nodes = away.map(\.id).sorted()
    return condition
  }

  private static func fault(of node: ClusterNode, _ inputs: ConditionInputs) -> Condition? {
    // If there is no leader, the lost-quorum condition already names the unreachable managers.
    guard node.state == .ready, node.isLastingManager, inputs.raft.leader != .none else { return nil }
    if !inputs.raft.isActive(node.member) {
      if node.availability == .drain { return nil }
      return node.warning(
        "manager-unreachable", "does not answer the other managers", since: lastContact(with: node, inputs))
    }
    return inputs.raft.clockProblem(of: node.member, now: inputs.now).map {
      node.warning("clock-wrong", "has a wrong clock", since: inputs.now, next: "set its clock", detail: $0)
    }
  }

  private static func lastContact(with node: ClusterNode, _ inputs: ConditionInputs) -> Timestamp {
    if let silence = inputs.raft.silence[node.member] { return inputs.now + silence * -1 }
    return node.state == .down ? node.stateSince : inputs.now
  }
}
