import NIOConcurrencyHelpers

/// An async mutex that serves its waiters in FIFO order.
package struct TurnQueue: Sendable {
  private struct State {
    var taken = false
    var waiting: [CheckedContinuation<Void, Never>] = []
  }

  package struct Turn: Sendable {
    fileprivate let queue: TurnQueue

    package func leave() {
      let next: CheckedContinuation<Void, Never>? = queue.state.withLockedValue { state in
        if state.waiting.isEmpty {
          state.taken = false
          return nil
        }
        return state.waiting.removeFirst()
      }
      next?.resume()
    }
  }

  private let state = NIOLockedValueBox(State())

  package init() {}

  /// Waits for the caller's turn. The caller must call `leave()` on the returned turn afterwards.
  package func enter() async -> Turn {
    await withCheckedContinuation { continuation in
      let free = state.withLockedValue { state in
        if !state.taken {
          state.taken = true
          return true
        }
        state.waiting.append(continuation)
        return false
      }
      if free { continuation.resume() }
    }
    return Turn(queue: self)
  }
}
