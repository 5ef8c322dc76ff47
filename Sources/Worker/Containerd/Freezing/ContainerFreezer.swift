import ClusterModel
import NIOConcurrencyHelpers

/// Freezes containers for a limited time, and delays runtime calls to them until they thaw.
///
/// The calls must wait because runc refuses to start a process in a frozen container, and thaws a container to kill it.
package struct ContainerFreezer: Sendable {
  private struct Entry {
    var isClosed = false
    var calls = 0
    var frozenTime = Duration.zero
  }

  private static let pollInterval = Duration.milliseconds(20)
  private static let callsLimit = Duration.seconds(30)

  private let cgroups: ContainerCgroups
  private let clock: any Clock<Duration>
  private let entries = NIOLockedValueBox<[String: Entry]>([:])

  init(cgroups: ContainerCgroups, clock: any Clock<Duration>) {
    self.cgroups = cgroups
    self.clock = clock
  }

  /// Runs `work` while all the containers are frozen. `work` is cancelled when `limit` expires, and must then return at
  /// once.
  /// - Returns: how long the containers were frozen.
  /// - Throws: `DeadlineExceeded` at the limit.
  func whileFrozen(
    _ ids: Set<String>, limit: Duration, _ work: @escaping @Sendable () async throws -> Void
  ) async throws -> Duration {
    while !close(ids) { try await clock.sleep(for: Self.pollInterval) }
    var took = Duration.zero
    defer { reopen(ids, after: took) }
    try await waitForCalls(in: ids)
    let freezers = ids.map { CgroupFreezer(of: $0, in: cgroups) }
    let watchdog = try ThawWatchdog(for: freezers, limit: limit)
    var failure: (any Error)?
    took = await clock.measure {
      do { try await withDeadline(limit, clock: clock) { try await freeze(freezers, for: work) } } catch {
        failure = error
      }
      for freezer in freezers { freezer.thaw() }
    }
    await watchdog.finish()
    if let failure { throw took >= limit ? DeadlineExceeded() : failure }
    return took
  }

  /// Runs `call` once the container is not frozen. No freeze begins until `call` returns.
  func whileThawed<Value>(_ id: String, _ call: () async throws -> Value) async throws -> Value {
    while !beginCall(in: id) { try await clock.sleep(for: Self.pollInterval) }
    defer { entries.withLockedValue { $0[id]?.calls -= 1 } }
    return try await call()
  }

  /// Waits for the end of a freeze, and returns the total time for which the container has been frozen.
  package func frozenTime(of id: String) async throws -> Duration {
    while true {
      let entry = entries.withLockedValue { $0[id] } ?? Entry()
      if !entry.isClosed { return entry.frozenTime }
      try await clock.sleep(for: Self.pollInterval)
    }
  }

  /// Thaws a container that stayed frozen because both the daemon and its `ThawWatchdog` were killed.
  package func thaw(_ id: String) { CgroupFreezer(of: id, in: cgroups).thaw() }

  func canFreeze(_ id: String) -> Bool { CgroupFreezer(of: id, in: cgroups).state != .missing }

  func forget(_ id: String) { entries.withLockedValue { $0[id] = nil } }

  private func freeze(_ freezers: [CgroupFreezer], for work: @Sendable () async throws -> Void) async throws {
    while case let running = freezers.filter({ $0.state == .running }), !running.isEmpty {
      // Freeze repeatedly, because cgroup v1 can miss a process that is just being created.
      for freezer in running { freezer.freeze() }
      try await clock.sleep(for: .milliseconds(1))
    }
    try await work()
    if freezers.contains(where: { $0.state == .running }) {
      throw WarrenError(.conflict, "another program thawed a container while its data was copied; try again")
    }
  }

  private func waitForCalls(in ids: Set<String>) async throws {
    var waited = Duration.zero
    while let busy = entries.withLockedValue({ entries in ids.first { entries[$0]?.calls ?? 0 > 0 } }) {
      guard waited < Self.callsLimit else {
        throw WarrenError(
          .failedPrecondition, "cannot freeze the container \(busy); containerd is busy with it; see: warren doctor")
      }
      try await clock.sleep(for: Self.pollInterval)
      waited += Self.pollInterval
    }
  }

  private func beginCall(in id: String) -> Bool {
    entries.withLockedValue { entries in
      if entries[id]?.isClosed == true { return false }
      entries[id, default: Entry()].calls += 1
      return true
    }
  }

  private func close(_ ids: Set<String>) -> Bool {
    entries.withLockedValue { entries in
      if ids.contains(where: { entries[$0]?.isClosed == true }) { return false }
      for id in ids { entries[id, default: Entry()].isClosed = true }
      return true
    }
  }

  private func reopen(_ ids: Set<String>, after time: Duration) {
    entries.withLockedValue { entries in
      for id in ids {
        entries[id]?.isClosed = false
        entries[id]?.frozenTime += time
      }
    }
  }
}
