package import ClusterModel
package import ClusterStore
import DataRules

package enum RunEnd {
  /// - Parameter control: the grace period and the signal, if the end is a stop that the run's client should accept.
  /// - Throws: `failedPrecondition` if the task is a service's replica rather than a one-off or scheduled run. An ended
  ///   replica would just be replaced, unless its slot waits to hear of its end (`UnconfirmedTasks`).
  package static func endRun(
    _ task: ClusterTask, removing: Bool, control: ServiceControl? = nil, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    if !removing, UnconfirmedTasks.isAwaited(task, in: transaction.view) {
      return try UnconfirmedTasks.giveUp(task, now: now, in: &transaction)
    }
    guard task.run != nil else {
      throw WarrenError(
        .failedPrecondition,
        "\(task.displayName) was not stopped; it is neither a one-off command nor the run of a job; "
          + "use 'warren service stop \(task.serviceName)'")
    }
    if removing, task.status.state.isTerminal { return try transaction.remove(task) }
    var task = task
    if var control, !task.status.state.isTerminal {
      try ServiceControl.validate(grace: control.grace, signal: control.signal)
      control.isStopped = true
      control.generation = task.control.generation + 1
      task.control = control
    }
    task.retiredAt = task.retiredAt ?? now
    task.desiredState = max(task.desiredState, removing ? .remove : .shutdown)
    try transaction.put(task)
  }

  /// If a step of `pre_start` has failed, removes the runs of all steps, so that they begin again with the first.
  static func retryFailedSteps(of service: ClusterService, now: Timestamp, in transaction: inout StoreTransaction)
    throws
  {
    guard transaction.view.currentStep(of: service)?.stepFailure != nil else { return }
    for step in transaction.view.runs(ofService: service.id) where step.isStep {
      try endRun(step, removing: true, now: now, in: &transaction)
    }
  }

  /// Stops the job's runs, using the signal and timeout of the service's stop request. As in Compose, one-off commands
  /// keep running.
  static func stopJobRuns(of service: ClusterService, now: Timestamp, in transaction: inout StoreTransaction) throws {
    for var task in transaction.view.runs(ofService: service.id) where !task.isOneOff && !task.status.state.isTerminal {
      task.control = service.control
      try endRun(task, removing: false, now: now, in: &transaction)
    }
  }
}
