package import ClusterModel
package import Consensus
import NIOConcurrencyHelpers

/// The cluster's replicated state: an in-memory object store with optimistic transactions and watches.
///
/// - Reads use a `StoreView`, an immutable value that is cheap to copy. The view of any manager may be stale; a read is
///   linearizable only after `ReplicatedLog.readBarrier`.
/// - `update` runs a closure on a view, and proposes its changes as one `StoreCommand`, which includes the version of
///   each object that the closure put, removed or checked. Every manager checks those versions when it applies the
///   command. After a conflict the closure runs again. No lock is held meanwhile, and plain reads are not checked.
/// - `watch` returns a view and the stream of all later changes, like a list and watch in Kubernetes.
///
/// An object's version is the index of the log entry that last changed it.
///
/// To set up a store, give it to a log as its state machine, then call `attach(to:)` with that log.
package final class ClusterStore: Sendable {
  struct State {
    var view = StoreView()
    var watches: [WeakWatch] = []
    var log: (any ReplicatedLog)?
    /// The object counts for the metrics. Nil while the log is replayed at startup, so that past events are not counted
    /// again.
    var census: StoreCensus?
    /// This manager's pending commands, keyed by their encoding, so that `apply` need not decode them a second time.
    var proposed: [[UInt8]: StoreCommand] = [:]
  }

  package enum Update: Sendable {
    /// A command was applied. This is also reported while the log is replayed at startup.
    case applied(StoreEvent)
    /// A snapshot from the leader replaced the state, so some events were never seen.
    case skippedAhead
  }

  /// A weak reference, so that a watch ends when its reader releases it.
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
  ///   - now: the clock, read once for each transaction to timestamp its objects.
  ///   - watchLimit: the number of unread changes beyond which a watch fails.
  ///   - observer: called for every update, under the store's lock. Unlike a watch, it continues after a snapshot is
  ///     restored.
  package init(
    watchLimit: Int = 65536, metrics: StoreMetrics = StoreMetrics(), now: @escaping @Sendable () -> Timestamp,
    observer: @escaping @Sendable (Update) -> Void = { _ in }
  ) {
    self.observer = observer
    self.metrics = metrics
    self.now = now
    self.watchLimit = watchLimit
  }

  /// Creates a store that starts from `view` and is attached to no log.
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

  /// Runs `body` as a transaction and stores its changes durably, all or none. After a conflict with another
  /// transaction, `body` runs again on a newer view, so it must have no side effects. On return, `view` includes the
  /// changes. A transaction without changes writes nothing.
  ///
  /// After an upgrade, the call waits until the leader has migrated the store.
  /// - Parameter term: see `ReplicatedLog.propose`.
  /// - Throws: the errors of `body` and of `ReplicatedLog.propose`; `WarrenError` `.conflict` after too many conflicts;
  ///   `.failedPrecondition` while a manager is outdated.
  package func update<Result>(
    in term: UInt64? = nil, isolation: isolated (any Actor)? = #isolation,
    _ body: (inout StoreTransaction) throws -> Result
  ) async throws -> Result {
    await awaitMigration()
    return try await updateBeforeMigration(in: term) { transaction in
      try requireMigrated(transaction.view)
      return try body(&transaction)
    }
  }

  /// Like `update`, but also while a manager is outdated or the store is not migrated. Only for the writes that an
  /// upgrade needs in order to finish: what a node announces about itself, a manager's removal, and the migrations.
  package func updateBeforeMigration<Result>(
    in term: UInt64? = nil, isolation: isolated (any Actor)? = #isolation,
    _ body: (inout StoreTransaction) throws -> Result
  ) async throws -> Result {
    if let result = try await attempt(in: term, body) { return result }
    // Retries run one at a time, so that they do not keep conflicting with one another.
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

  /// The most retries of one transaction. Retries run one at a time, so a retry can conflict only with the first
  /// attempts of other transactions, once with each. This limit is therefore rarely reached.
  private static let retryLimit = 256

  /// Runs the transaction and proposes its changes. Returns nil after a conflict.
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

  /// Runs `body` on the current view. The view is released before returning, because holding a view forces `apply` to
  /// copy the state that it changes.
  private func decide<Result>(
    _ body: (inout StoreTransaction) throws -> Result
  ) -> (outcome: Swift.Result<Result, any Error>, command: StoreCommand, index: UInt64) {
    var transaction = StoreTransaction(base: view)
    let reviewer = Self.reviewer
    transaction.caller = reviewer?.caller ?? ""
    let outcome = Swift.Result {
      let result = try body(&transaction)
      if let reviewer, transaction.hasChanges { try reviewer.review(&transaction) }
      return result
    }
    return (outcome, transaction.command(at: now()), transaction.base.index)
  }

  /// Whether the outcome may come from a stale view, and must be confirmed after a read barrier.
  ///
  /// A transaction with changes needs no barrier, because its versions are checked when it is applied. A transaction
  /// that throws or changes nothing never reaches the log, so it needs a barrier: even a manager that considers itself
  /// the leader may lack acknowledged writes. The barrier is skipped when the leader's background work (`term` is set)
  /// changes nothing, because that work runs again on the next change of state.
  private func mayBeBehind(_ outcome: Swift.Result<some Any, any Error>, _ command: StoreCommand, in term: UInt64?)
    -> Bool
  {
    switch outcome {
    case .failure: true
    case .success: command.changes.isEmpty && term == nil
    }
  }

  /// Returns the current view and a stream of all later changes, with no gap and no duplicates.
  ///
  /// A reader must `consume` the view before it waits for changes. Otherwise the view keeps the old versions of all
  /// objects in memory, including deleted ones, for as long as the reader waits.
  /// - Parameter filter: an event is delivered, whole, if any of its changes matches.
  package func watch(_ filter: StoreFilter = .matching { _ in true }) -> (view: StoreView, changes: StoreWatch) {
    let watch = StoreWatch(limit: watchLimit, filter: filter)
    let view = state.withLockedValue { state in
      // Remove released watches here too. `publish` also removes them, but never runs in an idle store.
      state.watches.removeAll { $0.watch == nil }
      state.watches.append(WeakWatch(watch: watch))
      return state.view
    }
    return (view, watch)
  }
}
