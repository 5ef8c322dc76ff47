package import ClusterModel

// What must not run twice. It is no tie: such a task moves, but its replacement starts only after it has ended.
extension ClusterTask {
  /// Whether the task is a step, has `restart: no`, is a migration, or is the single writer of shared storage.
  /// - Parameter isAwaited: whether another service waits for this one's completion.
  package func mustRunAlone(in service: ServiceSpec, isAwaited: @autoclosure () -> Bool) -> Bool {
    guard run == nil else { return isStep }
    guard slot > 0 else { return false }
    if spec.restart.condition == .none || service.mode.replicas == 1 && writesSharedVolume { return true }
    return spec.restart.condition != .any && isAwaited()
  }

  /// Whether a task on another node would write to the same data.
  package var writesSharedVolume: Bool {
    (volumes + paths).contains {
      ($0.options.isShared || $0.mount != nil) && spec.container.mount(at: $0.target)?.readOnly != true
    }
  }

  /// Records that the task counts as ended, although its worker has not said so.
  package mutating func orphan(because reason: String, at now: Timestamp) {
    status.state = .orphaned
    status.message = reason
    status.since = now
    status.nextAttemptAt = nil
  }
}

extension Sequence<ClusterService> {
  /// Whether one of the services starts only after this one has completed.
  package func awaitCompletion(of name: String) -> Bool { contains { $0.spec.startsAfterCompletion.contains(name) } }
}
