package import ClusterModel
package import Consensus
import NIOConcurrencyHelpers

/// The cluster's state: read from a view, changed by transactions, followed by watches.
///
/// Make it, give it to a log as its state machine, then `attach(to:)` that log.
package final class ClusterStore: Sendable {
  struct State {
    var view = StoreView()
    var watches: [WeakWatch] = []
    var log: (any ReplicatedLog)?
    /// Nil while the log is being replayed: what it tells of the past is not counted again.
    var census: StoreCensus?
    /// What was read from the commands that are on their way through the log, so that it need not be read again when
    /// they come back.
    var proposed: [[UInt8]: StoreCommand] = [:]
  }

  package enum Update: Sendable {
    /// Also while the log is replayed.
    case applied(StoreEvent)
    /// The leader has sent a snapshot in place of entries.
    case skippedAhead
  }

  /// A reader that drops its watch ends it.
  struct WeakWatch {
    weak var watch: StoreWatch?
  }

  let state = NIOLockedValueBox(State())
  private let retries = TurnQueue()
  package let now: @Sendable () -> Timestamp
  private let watchLimit: Int
  let metrics: StoreMetrics
  let observer: @Sendable (Update) -> Void

  /// - Parameters:
  ///   - now: read once for each transaction; becomes the objects' times.
  ///   - watchLimit: how many changes a watch may leave unread.
  ///   - observer: unlike a watch, it outlasts snapshots. It runs under the store's lock.
  package init(
    watchLimit: Int = 65536, metrics: StoreMetrics = StoreMetrics(), now: @escaping @Sendable () -> Timestamp,
    observer: @escaping @Sendable (Update) -> Void = { _ in }
  ) {
    self.observer = observer
    self.metrics = metrics
    self.now = now
    self.watchLimit = watchLimit
  }

  /// A store that is attached to no log, and starts from `view`.
  package convenience init(view: StoreView) {
    self.init(now: { .epoch })
    state.withLockedValue { $0.view = view }
  }

  package func attach(to log: any ReplicatedLog) {
    state.withLockedValue { state in
      state.log = log
      let census = StoreCensus(state.view)
      state.census = census
      metrics.show(census)
    }
  }

  package var view: StoreView { state.withLockedValue { $0.view } }

  /// Decides on changes and stores them: all, durably, or none. When what the decision was based on has moved
  /// meanwhile, `body` runs again on the newer view, so it must have no other effects. The view has the changes when
  /// this returns. No changes: nothing is written.
  /// - Parameter term: see `ReplicatedLog.propose`.
  /// - Throws: what `body` throws; `WarrenError` `.conflict` after losing too often; what `ReplicatedLog.propose`
  ///   throws.
  package func update<Result>(
    in term: UInt64? = nil, isolation: isolated (any Actor)? = #isolation,
    _ body: (inout StoreTransaction) throws -> Result
  ) async throws -> Result {
    if let result = try await attempt(in: term, body) { return result }
    // Those that lost take turns, so that they do not lose to one another again and again.
    let turn = await retries.enter()
    defer { turn.leave() }
    for _ in 0..<Self.retryLimit {
      if let result = try await attempt(in: term, body) { return result }
    }
    throw WarrenError(
      .conflict,
      "The objects of this change were changed by others \(Self.retryLimit) times in a row. Nothing was stored; try again."
    )
  }

  /// Who has a turn can still lose to those that try for the first time, once to each.
  private static let retryLimit = 256

  /// Nil when the state moved under the transaction.
  private func attempt<Result>(
    in term: UInt64?, isolation: isolated (any Actor)? = #isolation, _ body: (inout StoreTransaction) throws -> Result
  ) async throws -> Result? {
    let attached = state.withLockedValue { $0.log }
    var (outcome, command, index) = decide(body)
    if let attached, mayBeBehind(outcome, command, in: term) {
      _ = try await attached.readBarrier()
      if view.index != index { (outcome, command, index) = decide(body) }
    }
    let result = try outcome.get()
    if command.changes.isEmpty { return result }
    guard let attached else { throw WarrenError(.unavailable, "The store is not ready yet. Try again.") }
    let (bytes, read) = try command.proven()
    state.withLockedValue { $0.proposed[bytes] = read }
    defer { state.withLockedValue { $0.proposed[bytes] = nil } }
    do {
      _ = try await attached.propose(bytes, in: term)
      Self.reviewer?.committed()
      return result
    } catch is StoreRejection {
      return nil
    }
  }

  /// On the view as it is now, which is let go again: what is applied while somebody keeps a view has to copy what it
  /// changes.
  private func decide<Result>(
    _ body: (inout StoreTransaction) throws -> Result
  ) -> (outcome: Swift.Result<Result, any Error>, command: StoreCommand, index: UInt64) {
    var transaction = StoreTransaction(base: view)
    let reviewer = Self.reviewer
    transaction.caller = reviewer?.caller ?? ""
    let outcome = Swift.Result {
      let result = try body(&transaction)
      if let reviewer, !transaction.command(at: .epoch).changes.isEmpty { try reviewer.review(&transaction) }
      return result
    }
    return (outcome, transaction.command(at: now()), transaction.base.index)
  }

  /// A change finds out in the log whether it was decided on what is true. A refusal, or that there is nothing to
  /// change, does not: others may have acknowledged what this manager has not heard of yet, also one that still takes
  /// itself for the leader. What a leader does of its own accord in its term it looks at again: that there is nothing
  /// to do is left to its own word.
  private func mayBeBehind(_ outcome: Swift.Result<some Any, any Error>, _ command: StoreCommand, in term: UInt64?)
    -> Bool
  {
    switch outcome {
    case .failure: true
    case .success: command.changes.isEmpty && term == nil
    }
  }

  /// A view and every change after it, with none missing between and none told twice.
  ///
  /// A reader has to `consume` the view before it waits for changes: it would keep all objects as they were, also those
  /// that are deleted, for as long as it waits.
  /// - Parameter filter: an event is delivered, whole, if one of its changes matches.
  package func watch(_ filter: StoreFilter = .matching { _ in true }) -> (view: StoreView, changes: StoreWatch) {
    let watch = StoreWatch(limit: watchLimit, filter: filter)
    let view = state.withLockedValue { state in
      // An idle store publishes nothing, so dropped watches would pile up.
      state.watches.removeAll { $0.watch == nil }
      state.watches.append(WeakWatch(watch: watch))
      return state.view
    }
    return (view, watch)
  }
}
