import ClusterModel

/// Keeps `condition: service_healthy` at a boot, among the tasks of this node. It needs no manager.
extension Agent {
  /// How long a task waits. A database may need minutes to recover from a power cut, but one that never becomes healthy
  /// must not keep the rest of its stack down.
  private static let dependencyLimit = Duration.seconds(300)
  private static let dependencyInterval = Duration.milliseconds(250)

  func awaitDependencies(of task: ClusterTask, progress: @Sendable (String) -> Void) async throws {
    guard booting.remove(task.id) != nil else { return }
    for _ in 0..<Int(Self.dependencyLimit / Self.dependencyInterval) {
      guard let awaited = task.startsAfterHealthy.first(where: isStarting) else { return }
      progress("waiting for \(awaited) to be healthy")
      try await clock.sleep(for: Self.dependencyInterval)
    }
  }

  /// Whether the service has tasks on this node that should run, and none of them is healthy yet.
  private func isStarting(_ service: String) -> Bool {
    let tasks = supervisors.values.filter { other in
      let task = other.firstTask
      return task.serviceName.lowercased() == service.lowercased() && task.run == nil && !task.control.isStopped
        && !other.isUnwanted && !latestStatus(of: other).state.isTerminal
    }
    return !tasks.isEmpty
      && !tasks.contains { other in
        // The status in the journal may still be that from before the boot.
        let (first, latest) = (other.firstStatus, latestStatus(of: other))
        return latest.isUp && (!first.isUp || latest.attempt > first.attempt)
      }
  }
}
