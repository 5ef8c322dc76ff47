package import ClusterModel

/// One task's row in the journal: all that the worker needs to resume the task after a crash or a reboot, without a
/// manager.
package struct TaskRecord: Sendable, Hashable {
  package var task: ClusterTask
  package var attempt: Int
  /// The boot in which this attempt's process may have run; nil until it is about to start. It is journaled before the
  /// start. If recovery finds no container, this field decides what happened. With nil, the container is started. With
  /// the current boot, it has ended and the restart policy applies. With another boot, it was lost with its machine.
  package var startedIn: BootID?
  package var restarts = RestartDecider()
  /// The step that follows the removal of this attempt's container, set while the removal is in progress. By then
  /// `restarts` has counted the attempt's outcome.
  package var next: TaskMachine.Next?
  /// Why the worker last stopped a container of a task that is still wanted. Nil in journals before 0.4.0.
  package var stopCause: ExitStatus.Cause?
  package var status: TaskStatus

  /// The container of the current attempt.
  var container: TaskContainer { TaskContainer(task: task, attempt: attempt) }
  package var containerID: String { container.id }

  /// Creates the record of a newly assigned task. If its status shows that this node has worked on it before, the
  /// record continues with the next attempt, so that the reported state never goes back.
  package init(assigned task: ClusterTask) {
    self.task = task
    attempt = task.status.state > .assigned ? task.status.attempt + 1 : task.status.attempt
    status = task.status
    // The journal is lost, so assume that this run has started: a run must not start twice.
    if task.run != nil, task.status.state > .assigned { startedIn = .unknown }
  }

  /// Creates the record of a task from its container, when the journal was lost or restored from an old copy.
  package init(found container: RuntimeContainer, of origin: TaskContainer) {
    task = origin.task
    attempt = origin.attempt
    startedIn = container.state == .created ? nil : .unknown
    status = origin.task.status
  }
}
