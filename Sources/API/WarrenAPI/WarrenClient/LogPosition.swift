import ClusterModel
import FoundationEssentials
import SwiftProtobuf
import Synchronization
import WarrenProto

/// How far a reader has got in each task's log. It is the only place where a client keeps that.
final class LogPosition: Sendable {
  private struct State {
    var last: [String: LogMark] = [:]
    /// Each task's last printed line at the time of a reconnect. The server resends lines up to it; they are skipped.
    var repeated: [String: LogMark] = [:]
    /// Whether the current call skips the start of the logs.
    var isTail = false
    /// Where a request for the last lines began: at its first line, or at its first call if it asked for none.
    var start: Timestamp?
  }

  private let state = Mutex(State())
  private let heardAt = Mutex<ContinuousClock.Instant?>(nil)

  private let notes = Mutex<Set<String>>([])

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
      let isTail = state.isTail
      state.last[task].advance(to: time, isTail: isTail)
      if state.start == nil { state.start = time }
      return true
    }
  }

  /// Returns the request for the next call, in which each task's log begins at its last printed line.
  func resumed(_ request: Warren_V1_ServiceLogsRequest) -> Warren_V1_ServiceLogsRequest {
    var request = request
    state.withLock { state in
      state.repeated = state.last
      request.taskSince = state.last.mapValues(\.at.wire)
      if request.hasTail, let start = state.start {
        // Asking for the last lines again would leave a gap after those that have been printed.
        request.clearTail()
        request.since = start.wire
      } else if request.hasTail, request.tail == 0 {
        state.start = Timestamp(wire: Google_Protobuf_Timestamp(date: Date()))
      }
      state.isTail = request.tail > 0
    }
    return request
  }
}
