import ClusterModel

extension ServicePlanner {
  /// Passes a stop, start or restart on to the tasks. A stopped service gets no new tasks.
  mutating func applyControl() {
    let control = service.appliedControl
    for (id, task) in tasks where task.isMeantToRun && task.control != control {
      // The rollout is about to replace this stopped task, and the old version must not run again before that.
      if task.control.isStopped, task.revision != service.revision, service.rollout?.state == .running { continue }
      if control.isStopped, !task.isPlaced { retire(task, as: .remove) } else { tasks[id]?.control = control }
    }
  }
}
