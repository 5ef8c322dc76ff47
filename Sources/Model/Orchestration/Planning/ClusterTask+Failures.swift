package import ClusterModel

/// The conclusions that rollouts and deploys draw from a task's failures.
extension ClusterTask {
  /// Whether further restarts are unlikely to help. Many programs exit a few times while their database starts, so a
  /// container that does start gets about 15 seconds of restarts. A container that cannot be started at all gets one
  /// more attempt.
  package var keepsFailing: Bool {
    guard status.state == .waiting, !status.isStopped, status.lastExit?.isOwnFault == true else { return false }
    if couldNotStart { return status.attempt >= 2 }
    return status.attempt >= 5 || status.attempt >= 3 && meta.updatedAt - meta.createdAt >= .seconds(10)
  }

  package var couldNotStart: Bool { status.lastExit?.cause == .couldNotStart }

  /// The last lines of the task's log, as its worker reported them.
  package var lastLines: [String] {
    if let health = status.health, status.state == .running { return health.lastLines }
    return status.lastExit?.lastLines ?? []
  }

  /// When the current attempt began to run, by the managers' clock.
  package var ranFrom: Timestamp { runningSince ?? meta.updatedAt }
}
