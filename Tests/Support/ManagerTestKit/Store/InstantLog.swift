import ClusterModel
import NIOConcurrencyHelpers
import Raft

@testable import ClusterStore
@testable import Consensus

/// A log that stores nothing and applies each proposal at once. A gate can hold proposals back, so that a test sees
/// what queues up meanwhile.
final class InstantLog: ReplicatedLog {
  private let store: ClusterStore
  private let state = NIOLockedValueBox(
    (
      index: LogIndex(0), gate: [CheckedContinuation<Void, Never>](), isClosed: false, failure: (any Error)?.none,
      passes: 0
    ))
  private let watchers = NIOLockedValueBox<[AsyncStream<Leadership>.Continuation]>([])
  private let longest = NIOLockedValueBox(Int.max)
  private let interlude = NIOLockedValueBox<(@Sendable () async throws -> Void)?>(nil)

  init(store: ClusterStore) {
    self.store = store
    store.attach(to: self)
  }

  /// The number of commands that were appended.
  var count: Int { Int(state.withLockedValue { $0.index }) }
  /// How many proposals wait at the closed gate.
  var waiting: Int { state.withLockedValue { $0.gate.count } }

  func closeGate() { state.withLockedValue { $0.isClosed = true } }

  func openGate() {
    let waiting = state.withLockedValue { state in
      state.isClosed = false
      defer { state.gate = [] }
      return state.gate
    }
    for continuation in waiting { continuation.resume() }
  }

  /// Makes every proposal fail, until it is called with nil.
  func fail(with error: (any Error)?) { state.withLockedValue { ($0.failure, $0.passes) = (error, 0) } }
  /// Lets one more proposal succeed, and makes all later ones fail.
  func failAfterNext(with error: WarrenError) { state.withLockedValue { ($0.failure, $0.passes) = (error, 1) } }

  /// Refuses commands that are longer than `bytes`.
  func refuse(longerThan bytes: Int) { longest.withLockedValue { $0 = bytes } }

  /// Runs `body` after the next proposal is applied, and before its `propose` returns.
  func afterNext(_ body: @escaping @Sendable () async throws -> Void) { interlude.withLockedValue { $0 = body } }

  func propose(_ command: [UInt8], in _: UInt64?) async throws -> LogIndex {
    await withCheckedContinuation { continuation in
      let passes = state.withLockedValue { state in
        if state.isClosed { state.gate.append(continuation) }
        return !state.isClosed
      }
      if passes { continuation.resume() }
    }
    if command.count > longest.withLockedValue({ $0 }) { throw WarrenError(.invalidArgument, "too large") }
    let index = try state.withLockedValue { state in
      if let failure = state.failure, state.passes == 0 { throw failure }
      if state.passes > 0 { state.passes -= 1 }
      state.index += 1
      if case .rejected(let error)? = try store.apply([CommittedEntry(index: state.index, command: command)]).first {
        throw error
      }
      return state.index
    }
    let body = interlude.withLockedValue { body in
      defer { body = nil }
      return body
    }
    try await body?()
    return index
  }

  func readBarrier() async throws -> LogIndex { state.withLockedValue { $0.index } }
  var leadership: Leadership { Leadership(term: 1, isLeader: true) }
  func leadershipChanges() -> AsyncStream<Leadership> {
    AsyncStream { watcher in
      watcher.yield(leadership)
      watchers.withLockedValue { $0.append(watcher) }
    }
  }

  /// Sends the loss of leadership to the current subscribers.
  func announceDeposition() {
    for watcher in watchers.withLockedValue({ $0 }) { watcher.yield(Leadership(term: 1, isLeader: false)) }
  }
}
