import ClusterModel
import NIOConcurrencyHelpers

/// Aborts a `cp` command whose client has stalled for a minute, so that a dead client cannot keep a task stopped.
struct StallWatch: Sendable {
  private static let limit = Duration.seconds(60)
  private static let interval = Duration.seconds(5)

  private let waited = NIOLockedValueBox<Duration?>(nil)

  func beginWait() { waited.withLockedValue { $0 = .zero } }
  func endWait() { waited.withLockedValue { $0 = nil } }

  func run(clock: any Clock<Duration> = .continuous, _ work: @escaping @Sendable () async throws -> Void) async throws {
    try await withCancellation(
      when: {
        repeat { try await clock.sleep(for: Self.interval) } while tick() <= Self.limit
        return WarrenError(.deadlineExceeded, "the copy made no progress for a minute; it is incomplete; copy again")
      }, work)
  }

  private func tick() -> Duration {
    waited.withLockedValue { waited in
      waited? += Self.interval
      return waited ?? .zero
    }
  }
}
