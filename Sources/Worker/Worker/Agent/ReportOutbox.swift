import ClusterModel
import NIOConcurrencyHelpers

/// Task statuses that wait to be sent to the manager. Each task's newest status is kept until it is delivered.
final class ReportOutbox: Sendable {
  private struct State {
    var waiting: [TaskID: TaskStatus] = [:]
    var order: [TaskID] = []
    /// The latest status of each task on this node, whether or not it has been sent.
    var latest: [TaskID: TaskStatus] = [:]
    var signal: AsyncStream<Void>.Continuation?

    mutating func queue(_ task: TaskID, _ status: TaskStatus) {
      if waiting.updateValue(status, forKey: task) == nil { order.append(task) }
    }
  }
  private let state = NIOLockedValueBox(State())

  /// Returns a stream that yields when there is something to send. Several additions may be coalesced into one signal.
  /// The stream begins with a signal, since statuses may already be waiting.
  ///
  /// Each session needs its own stream, because cancelling the reader ends it. Only the newest stream is signalled.
  func signals() -> AsyncStream<Void> {
    let (stream, signal) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    signal.yield()
    let older = state.withLockedValue { exchange(&$0.signal, with: signal) }
    older?.finish()
    return stream
  }

  /// Queues the status of a task on this node, and remembers it for later sessions.
  func add(_ update: TaskStatusUpdate) {
    change { state in
      state.latest[update.taskID] = update.status
      state.queue(update.taskID, update.status)
    }
  }

  /// Queues the status of a task that this node never ran. Later sessions do not repeat it.
  func addOnce(_ update: TaskStatusUpdate) { change { $0.queue(update.taskID, update.status) } }

  func latest(of task: TaskID) -> TaskStatus? { state.withLockedValue { $0.latest[task] } }

  /// Queues the latest status of every task. Called for a new session, because its manager may lack these statuses.
  func sendAllAgain() {
    change { state in
      for (task, status) in state.latest { state.queue(task, status) }
    }
  }

  /// Stops repeating the task's status in later sessions. A status that is already queued is still sent.
  func forget(_ task: TaskID) { state.withLockedValue { $0.latest[task] = nil } }

  func take() -> [TaskStatusUpdate] {
    state.withLockedValue { state in
      let updates = state.order.compactMap { id in state.waiting[id].map { TaskStatusUpdate(taskID: id, status: $0) } }
      state.waiting = [:]
      state.order = []
      return updates
    }
  }

  /// Queues updates again after a failed send, unless a newer status of the task is already waiting.
  func putBack(_ updates: [TaskStatusUpdate]) {
    change { state in
      for update in updates where state.waiting[update.taskID] == nil {
        state.queue(update.taskID, update.status)
      }
    }
  }

  private func change(_ body: (inout State) -> Void) {
    let signal = state.withLockedValue { state in
      body(&state)
      return state.signal
    }
    signal?.yield()
  }
}
