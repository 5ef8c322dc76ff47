import ClusterModel

// Whether a task leaves a node that is draining, rebooting or down.
extension ServicePlanner {
  /// What only the other services know about this one's tasks on such nodes.
  package struct Neighbours {
    /// See `DataGraph.tieInNetwork`.
    var tiesInNetwork: [TaskID: Tie] = [:]
    /// Whether another service waits for this one's completion.
    var awaitCompletion = false

    package init() {}
  }

  func ties(of task: ClusterTask) -> Ties {
    Ties(of: task, service: service.spec, inNetwork: neighbours.tiesInNetwork[task.id])
  }

  /// The task's node, with its availability adjusted for this task. A draining node counts as active if the task is
  /// tied to it. A node that is about to reboot counts as draining if the task can move.
  func node(of task: ClusterTask) -> ClusterNode? {
    guard var node = task.nodeID.flatMap({ nodes[$0] }) else { return nil }
    if node.availability == .drain, ties(of: task).hold(against: .drain) {
      node.availability = .active
      node.drainDeadline = nil
    } else if node.isRebooting, node.state == .ready, node.availability == .active, leavesForReboot(task) {
      node.availability = .drain
      node.drainDeadline = node.orderedRestart?.deadline
    }
    return node
  }

  /// Whether the task stays on its node, in the state that the node has now.
  func isTied(_ task: ClusterTask) -> Bool {
    ties(of: task).hold(against: Occasion(leaving: task.nodeID.flatMap { nodes[$0] }))
  }

  private func leavesForReboot(_ task: ClusterTask) -> Bool {
    task.slot > 0 && task.run == nil && !service.appliedControl.isStopped && !isTied(task) && hasAlternative(for: task)
  }

  func mustRunAlone(_ task: ClusterTask) -> Bool {
    task.mustRunAlone(in: service.spec, isAwaited: neighbours.awaitCompletion)
  }

  /// Whether the task must not run twice, and its node is down but may still run it. The slot then waits until that
  /// node returns or is removed, or a command or a failover orphans the task. A task with data on that node needs no
  /// such wait, because its replacement waits for the data.
  func mayRunUnseen(_ task: ClusterTask) -> Bool {
    guard task.isPlaced, !task.status.state.isTerminal, task.nodeID.flatMap({ nodes[$0] })?.state == .down,
      mustRunAlone(task)
    else { return false }
    return task.isStep || ties(of: task).holding(against: .loss).allSatisfy(\.isSharedData)
  }

  /// Whether another node could run the task, once it has room. Only the scheduler knows the nodes' loads.
  func hasAlternative(for task: ClusterTask) -> Bool {
    let fit = Fit([task])
    return nodes.nodes.values.contains { $0.id != task.nodeID && fit.obstacle(on: $0) == nil }
  }
}
