extension ClusterService {
  /// Whether `compose run` or `compose up --no-start` created the service, and it has never been started.
  package var wasNeverStarted: Bool { waitsToStart && control.isStopped }

  /// Whether a restart of its whole stack covers the service. A restart would end a scheduled job's current run for good.
  package var restartsWithStack: Bool { !wasNeverStarted && (spec.schedule == nil || control.isStopped) }
}
