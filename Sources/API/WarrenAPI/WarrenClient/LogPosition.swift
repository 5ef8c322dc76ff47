import ClusterModel
import Synchronization
import WarrenProto

/// How far the logs of each task were printed, so that following can go on where a lost connection broke it off.
final class LogPosition: Sendable {
  private struct State {
    var last: [String: LogMark] = [:]
    /// Of those whose lines come once more.
    var repeated: [String: LogMark] = [:]
  }

  private let state = Mutex(State())
  private let isTail: Bool
  private let heardAt = Mutex<ContinuousClock.Instant?>(nil)

  private let notes = Mutex<Set<String>>([])

  /// - Parameter isTail: whether the first lines are not the logs' first.
  init(isTail: Bool) { self.isTail = isTail }

  /// When a daemon last answered; nil when none did.
  var heard: ContinuousClock.Instant? { heardAt.withLock { $0 } }
  func hear() { heardAt.withLock { $0 = .now } }

  /// Whether this was not said yet: that a node is away comes again with each connection.
  func isNews(_ note: String) -> Bool { notes.withLock { $0.insert(note).inserted } }

  /// False for a line that was there before.
  func advance(to entry: Warren_V1_LogEntry) -> Bool {
    let (task, time) = (entry.taskID, Timestamp(wire: entry.at))
    return state.withLock { state in
      if state.repeated[task]?.covers(time) == true { return false }
      state.repeated[task] = nil
      if state.last[task]?.advance(to: time) == nil { state.last[task] = LogMark(at: time, isTail: isTail) }
      return true
    }
  }

  /// The request that misses nothing: the last line of the task that is furthest behind is asked for again.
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
