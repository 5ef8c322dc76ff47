import ClusterModel

extension ServicePlanner {
  /// Copies the service's stop, start or restart request to its tasks. A stopped service gets no new tasks.
  mutating func applyControl() {
    let control = service.appliedControl
    for (id, task) in tasks where task.isMeantToRun && task.control != control {
      // Do not start a stopped task that the rollout is about to replace, or the old version would briefly run again.
      let isReplaced =
        task.revision != service.revision && service.rollout?.state == .running && !nodes.isPaused(task.nodeID)
      if task.control.isStopped, isReplaced { continue }
      let isUnneeded = control.isStopped && !control.isOnlyCreated && !task.isPlaced
      if isUnneeded { retire(task, as: .remove) } else { tasks[id]?.control = control }
    }
  }
}
