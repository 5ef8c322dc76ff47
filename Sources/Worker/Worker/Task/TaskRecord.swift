package import ClusterModel

/// A task's row in the journal. It holds everything that the worker needs to resume the task after a crash or a reboot,
/// without a manager.
package struct TaskRecord: Sendable, Hashable {
  package var task: ClusterTask
  package var attempt: Int
  /// The boot during which this attempt's process was started. It is journaled just before the start, and is nil until
  /// then. If recovery finds no container, this field shows what happened. Nil: the process never ran, so it is
  /// started. The current boot: it exited, and the restart policy applies. An earlier boot: the reboot ended it.
  package var startedIn: BootID?
  package var restarts = RestartDecider()
  /// What to do after this attempt's container is removed. It is set during the removal, after `restarts` has counted
  /// the attempt's outcome.
  package var next: TaskMachine.Next?
  /// Why the worker last stopped a container although its task should run. Nil in journals from before Warren 0.4.0.
  package var stopCause: ExitStatus.Cause?
  package var status: TaskStatus

  var container: TaskContainer { TaskContainer(task: task, attempt: attempt) }
  package var containerID: String { container.id }

  /// Creates the record of a newly assigned task. If its status shows that this node has worked on it before, the
  /// record continues with the next attempt, so that the reported state never goes back.
  package init(assigned task: ClusterTask) {
    self.task = task
    attempt = task.status.state > .assigned ? task.status.attempt + 1 : task.status.attempt
    status = task.status
    // The journal was lost. A one-off command or job must not start twice, so assume that this task has started.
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

extension TaskStatus {
  /// Copies the state, attempt and message from `other`. Clears the pid, address and health if the new state has none.
  mutating func keep(_ other: TaskStatus, now: Timestamp) {
    if other.state != state || other.attempt != attempt {
      since = now
      // Take the time before the process runs, because clients read the log from this time on.
      if other.state == .starting { startedAt = now }
    }
    state = other.state
    attempt = other.attempt
    message = other.message
    if state != .running && state != .stopping { pid = 0 }
    if state < .starting || state > .stopping { address = "" }
    if state != .running { health = nil }
  }
}
