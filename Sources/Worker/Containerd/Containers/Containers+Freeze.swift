import ClusterModel

extension Containers {
  /// Runs `work` while the containers are frozen. Requests to start, signal or exec in them wait until they thaw.
  /// - Parameter work: is cancelled when `limit` expires, and must then return at once.
  /// - Returns: how long the containers were frozen.
  /// - Throws: `DeadlineExceeded` if `limit` expires.
  package func whileFrozen(
    _ ids: Set<String>, limit: Duration, _ work: @escaping @Sendable () async throws -> Void
  ) async throws -> Duration {
    for id in ids where !freezer.canFreeze(id) {
      guard let found = try await process(id), found.status != .stopped else { continue }
      throw WarrenError(
        .failedPrecondition, "cannot freeze the container \(id); it has no cgroup freezer; enable that in the kernel")
    }
    return try await freezer.whileFrozen(ids, limit: limit, work)
  }

  /// Waits up to `grace` for the container to exit. Time that the container spends frozen does not count.
  /// - Returns: nil when the container still runs.
  func wait(_ id: String, grace: Duration) async throws -> ExitStatus? {
    var left = grace
    repeat {
      let before = try await freezer.frozenTime(of: id)
      if let exit = try await wait(id, atMost: left) { return exit }
      left = min(left, try await freezer.frozenTime(of: id) - before)
    } while left > .zero
    return nil
  }
}
