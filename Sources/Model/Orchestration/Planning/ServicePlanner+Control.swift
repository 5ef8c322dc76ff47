import ClusterModel

extension ServicePlanner {
  /// Passes a stop, start or restart on to the tasks. A stopped service gets no new tasks.
  mutating func applyControl() {
    let control = service.appliedControl
    for (id, task) in tasks where task.isMeantToRun && task.control != control {
      // Keep this task stopped: the rollout is about to replace it, and the old version must not run again in between.
      if task.control.isStopped, task.revision != service.revision, service.rollout?.state == .running { continue }
      if control.isStopped, !task.isPlaced { retire(task, as: .remove) } else { tasks[id]?.control = control }
    }
  }
}
