package import ClusterModel

extension ClusterTask {
  /// Whether the task has failed so often that further restarts are unlikely to help. A container that starts and then
  /// exits is allowed about 15 seconds of restarts, because many programs exit until their database is up. A container
  /// that cannot start at all is allowed only one retry.
  package var keepsFailing: Bool {
    guard status.state == .waiting, !status.isStopped, status.lastExit?.isOwnFault == true else { return false }
    if couldNotStart { return status.attempt >= 2 }
    // With Docker's delays, an attempt ends just after any given time. With the others, the next may be 8 s away.
    let timeLimit: Duration = spec.hasDockersDelays ? .seconds(15) : .seconds(10)
    return status.attempt >= manyAttempts || status.attempt >= 3 && meta.updatedAt - meta.createdAt >= timeLimit
  }

  /// The number of restarts whose delays add up to about 15 seconds.
  private var manyAttempts: Int { 5 + (spec.hasDockersDelays ? RestartDecider.dockersExtraAttempts : 0) }

  /// Whether a service that does not require this task's service stops waiting for it.
  package var failsDependants: Bool { status.state == .failed || keepsFailing || status.health?.state == .unhealthy }

  /// Whether the task has crashed for about half a minute, so that it is worth trying another node.
  var hasCrashedRepeatedly: Bool {
    crashes?.count ?? 0 >= manyAttempts && status.state == .waiting && !status.isStopped
  }

  package var couldNotStart: Bool { status.lastExit?.cause == .couldNotStart }

  /// The slot's last task, if that was stopped so that this one tries another node.
  func predecessorThatFailed(among slot: [ClusterTask]) -> ClusterTask? {
    let last = slot.filter { $0.retiredAt != nil }.min(by: ServicePlanner.isRetiredLater)
    return last.flatMap { $0.hasFailedOnNode && $0.revision == revision ? $0 : nil }
  }

  /// The last lines of the task's log, as its worker reported them.
  package var lastLines: [String] {
    if let health = status.health, status.state == .running { return health.lastLines }
    // The log of a container that could not start only repeats the reason, once for each attempt.
    return couldNotStart ? [] : status.lastExit?.lastLines ?? []
  }

  /// When the current attempt began to run, by the managers' clock.
  package var ranFrom: Timestamp { runningSince ?? meta.updatedAt }
}
