import ClusterModel
import NIOConcurrencyHelpers

/// A stream of store events, for a single reader. `ClusterStore.watch` returns a view and a watch. The watch delivers
/// each later event that matches the filter, once and in order.
///
/// A reader that leaves more than `limit` changes unread gets an error, and must start over with a new view and watch.
package final class StoreWatch: AsyncSequence, Sendable {
  package typealias Element = StoreEvent

  private struct State {
    var events: [StoreEvent] = []
    var unread = 0
    var reader: CheckedContinuation<[StoreEvent], any Error>?
    var end: Result<Void, any Error>?

    mutating func take() -> [StoreEvent] {
      defer {
        events = []
        unread = 0
      }
      return events
    }
  }

  private let state = NIOLockedValueBox(State())
  private let limit: Int
  private let filter: StoreFilter

  init(limit: Int, filter: StoreFilter) {
    self.limit = limit
    self.filter = filter
  }

  /// Waits for at least one event, and returns all events since the last call. Returns an empty array once the watch is
  /// finished or the reader's task is cancelled.
  /// - Throws: `WarrenError` `.resourceExhausted` if the reader has fallen behind; `.unavailable` if a snapshot
  ///   replaced the state.
  package func nextBatch() async throws -> [StoreEvent] {
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        let ready: Result<[StoreEvent], any Error>? = state.withLockedValue { state in
          if !state.events.isEmpty { return .success(state.take()) }
          if let end = state.end { return end.map { [] } }
          state.reader = continuation
          return nil
        }
        if let ready { continuation.resume(with: ready) }
      }
    } onCancel: {
      finish()
    }
  }

  /// Delivers an event if it matches the filter. Returns false if the watch has ended, so the store can drop the watch.
  func deliver(_ event: StoreEvent) -> Bool {
    let isWanted = event.changes.contains(where: filter.matches)
    let (reader, batch, open): (CheckedContinuation<[StoreEvent], any Error>?, [StoreEvent], Bool) =
      state.withLockedValue { state in
        if state.end != nil { return (nil, [], false) }
        if !isWanted { return (nil, [], true) }
        state.events.append(event)
        state.unread += event.changes.count
        guard let reader = state.reader else {
          if state.unread <= limit { return (nil, [], true) }
          state.events = []
          state.end = .failure(
            WarrenError(
              .resourceExhausted,
              "This watch fell behind by more than \(limit) changes. List again and watch from there."))
          return (nil, [], false)
        }
        state.reader = nil
        return (reader, state.take(), true)
      }
    reader?.resume(returning: batch)
    return open
  }

  /// Ends the watch. The reader still gets the events that are already buffered.
  package func finish(throwing error: (any Error)? = nil) {
    let reader: CheckedContinuation<[StoreEvent], any Error>? = state.withLockedValue { state in
      if state.end == nil { state.end = error.map { .failure($0) } ?? .success(()) }
      defer { state.reader = nil }
      return state.reader
    }
    if let error { reader?.resume(throwing: error) } else { reader?.resume(returning: []) }
  }

  package func makeAsyncIterator() -> Iterator { Iterator(watch: self) }

  package struct Iterator: AsyncIteratorProtocol {
    let watch: StoreWatch
    var batch: ArraySlice<StoreEvent> = []

    package mutating func next() async throws -> StoreEvent? {
      if batch.isEmpty { batch = try await watch.nextBatch()[...] }
      // Even an empty slice keeps the whole batch in memory, so release it.
      defer { if batch.isEmpty { batch = [] } }
      return batch.popFirst()
    }
  }
}
