import ClusterModel
import Synchronization
import WarrenProto

/// How far each task's log was printed, so that following can resume after a lost connection.
final class LogPosition: Sendable {
  private struct State {
    var last: [String: LogMark] = [:]
    /// For each task, the last line printed before a reconnect. Lines up to that mark arrive again, and are skipped.
    var repeated: [String: LogMark] = [:]
  }

  private let state = Mutex(State())
  private let isTail: Bool
  private let heardAt = Mutex<ContinuousClock.Instant?>(nil)

  private let notes = Mutex<Set<String>>([])

  /// - Parameter isTail: whether the request skips the start of the logs.
  init(isTail: Bool) { self.isTail = isTail }

  /// When a daemon last answered; nil if none has answered yet.
  var heard: ContinuousClock.Instant? { heardAt.withLock { $0 } }
  func hear() { heardAt.withLock { $0 = .now } }

  /// Whether this note is new. A note about an unreachable node is sent again on each connection.
  func isNews(_ note: String) -> Bool { notes.withLock { $0.insert(note).inserted } }

  /// Records a line, and returns false if it was already printed.
  func advance(to entry: Warren_V1_LogEntry) -> Bool {
    let (task, time) = (entry.taskID, Timestamp(wire: entry.at))
    return state.withLock { state in
      if state.repeated[task]?.covers(time) == true { return false }
      state.repeated[task] = nil
      if state.last[task]?.advance(to: time) == nil { state.last[task] = LogMark(at: time, isTail: isTail) }
      return true
    }
  }

  /// Returns the request with which to resume. It starts at the oldest of the tasks' last printed lines, so that no
  /// line is missed.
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
