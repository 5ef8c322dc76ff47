import ClusterModel
import Synchronization
import WarrenProto

/// Remembers the last printed line of each task's log, so that `logs --follow` can resume after a lost connection.
final class LogPosition: Sendable {
  private struct State {
    var last: [String: LogMark] = [:]
    /// Each task's last printed line at the time of a reconnect. The server resends lines up to it; they are skipped.
    var repeated: [String: LogMark] = [:]
  }

  private let state = Mutex(State())
  private let isTail: Bool
  private let heardAt = Mutex<ContinuousClock.Instant?>(nil)

  private let notes = Mutex<Set<String>>([])

  /// - Parameter isTail: whether only the last lines of the logs were requested, as with `--tail`.
  init(isTail: Bool) { self.isTail = isTail }

  /// When a daemon last answered; nil if none has answered yet.
  var heard: ContinuousClock.Instant? { heardAt.withLock { $0 } }
  func hear() { heardAt.withLock { $0 = .now } }

  /// Returns true only the first time that a notice is seen. The server repeats its notices after each reconnect.
  func isNews(_ note: String) -> Bool { notes.withLock { $0.insert(note).inserted } }

  /// Records a line, and returns false if it was already printed.
  func advance(to entry: Warren_V1_LogEntry) -> Bool {
    let (task, time) = (entry.taskID, Timestamp(wire: entry.at))
    return state.withLock { state in
      if !state.repeated.isEmpty {
        if state.repeated[task]?.covers(time) == true { return false }
        state.repeated[task] = nil
      }
      if state.last[task]?.advance(to: time) == nil { state.last[task] = LogMark(at: time, isTail: isTail) }
      return true
    }
  }

  /// Returns the request to send after a reconnect. It starts at the last printed line of the task that is furthest
  /// behind, so that no task's lines are missed.
  func resumed(_ request: Warren_V1_ServiceLogsRequest) -> Warren_V1_ServiceLogsRequest {
    let oldest = state.withLock { state in
      state.repeated = state.last
      return state.last.values.map(\.at).min()
    }
    guard let oldest else { return request }
    var request = request
    request.clearTail()
    request.since = oldest.wire
    return request
  }
}
