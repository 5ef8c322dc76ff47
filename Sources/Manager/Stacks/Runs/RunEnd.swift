package import ClusterModel
package import ClusterStore

package enum RunEnd {
  /// - Throws: `failedPrecondition` if the task is a service's replica rather than a one-off or scheduled run. An ended
  ///   replica would just be replaced.
  package static func endRun(
    _ task: ClusterTask, removing: Bool, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    guard task.run != nil else {
      throw WarrenError(
        .failedPrecondition,
        "\(task.displayName) was not stopped; it is neither a one-off command nor the run of a job; "
          + "use 'warren service stop \(task.serviceName)'")
    }
    if removing, task.status.state.isTerminal { return try transaction.remove(task) }
    var task = task
    task.retiredAt = task.retiredAt ?? now
    task.desiredState = max(task.desiredState, removing ? .remove : .shutdown)
    try transaction.put(task)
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
