import Synchronization

/// An async semaphore: admits a limited number of tasks at a time, in order. A cancelled waiter leaves the queue.
package final class Gate: Sendable {
  private struct State {
    var free: Int
    var waiters: [(id: UInt64, continuation: CheckedContinuation<Void, any Error>)] = []
    var nextID: UInt64 = 0
  }
  private let state: Mutex<State>

  package init(limit: Int) { state = Mutex(State(free: limit)) }

  /// - Throws: `CancellationError`, in which case the task was not admitted and must not call `leave`.
  package func enter() async throws {
    let id = state.withLock { state in
      state.nextID += 1
      return state.nextID
    }
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        let entered: Bool? = state.withLock { state in
          if Task.isCancelled { return nil }
          if state.free > 0 {
            state.free -= 1
            return true
          }
          state.waiters.append((id, continuation))
          return false
        }
        if entered == nil {
          continuation.resume(throwing: CancellationError())
        } else if entered == true {
          continuation.resume()
        }
      }
    } onCancel: {
      let waiter = state.withLock { state in
        state.waiters.firstIndex { $0.id == id }.map { state.waiters.remove(at: $0).continuation }
      }
      waiter?.resume(throwing: CancellationError())
    }
  }

  package func leave() {
    let next = state.withLock { state in
      if state.waiters.isEmpty {
        state.free += 1
        return nil as CheckedContinuation<Void, any Error>?
      }
      return state.waiters.removeFirst().continuation
    }
    next?.resume()
  }
}
