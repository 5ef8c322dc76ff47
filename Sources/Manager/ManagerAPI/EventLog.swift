package import ClusterModel
package import ClusterStore
import FileCopy
import LogFiles
import NIOConcurrencyHelpers
import ServiceLifecycle
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// A manager's record of the cluster's last events, as lines of JSON in rotating files.
///
/// Each manager derives the events from the entries that it applies, so they add nothing to the Raft log. The files are
/// not synced: events lost in a power cut are recorded again when the Raft log is replayed.
package struct EventLog: Service {
  static let gapAction = "events-missed"
  private static let files = 8
  private static let bytesPerFile = 1 << 20

  private let directory: String
  private let now: @Sendable () -> Timestamp
  private let updates = AsyncStream<ClusterStore.Update>.makeStream()
  /// How many updates `take` has queued, and how many of them have been written.
  private let counts = NIOLockedValueBox((taken: 0, written: 0))
  private let incidents = NIOLockedValueBox(RecentIncidents())
  /// The last Raft entry that was recorded before this process started, and how many of its events were written.
  private var last: (index: UInt64, at: Timestamp, count: Int)?

  package init(directory: String, now: @escaping @Sendable () -> Timestamp) async {
    self.directory = directory
    self.now = now
    // Read more than one line, because a power cut may have torn the last ones.
    let tail = (try? await events(LogQuery(tail: 200)).reduce(into: [Warren_V1_Event]()) { $0.append($1) }) ?? []
    guard let newest = tail.last(where: { $0.action != Self.gapAction }) else { return }
    let count = tail.count { $0.index == newest.index && $0.at == newest.at }
    last = (newest.index, Timestamp(wire: newest.at), count < tail.count ? count : .max)
  }

  /// Queues a store update for writing. The store calls this as its observer.
  @Sendable package func take(_ update: ClusterStore.Update) {
    // Skip replayed entries. A restore resets indexes, so also compare timestamps, allowing 5 s of clock skew.
    if case .applied(let event) = update, let last, event.index < last.index, event.at - last.at < .seconds(5) {
      return
    }
    counts.withLockedValue { $0.taken += 1 }
    updates.continuation.yield(update)
  }

  /// A write to a stalled disk must not take one of the few threads that send heartbeats.
  package func run() async { try? await BlockingExecutor.run { await write() } }

  private func write() async {
    var limits = LogLimits()
    limits.files = Self.files
    limits.bytesPerFile = Self.bytesPerFile
    let log = OutputLog(directory: directory, limits: limits)
    defer { log.close() }
    await withGracefulShutdownHandler {
      try? await recallIncidents()
      for await update in updates.stream {
        defer { counts.withLockedValue { $0.written += 1 } }
        let events = userEvents(of: update)
        for event in events { incidents.withLockedValue { $0.add(event) } }
        guard let first = events.first else { continue }
        log.append(events.compactMap { try? $0.jsonUTF8Bytes() }, at: Timestamp(wire: first.at))
      }
    } onGracefulShutdown: {
      finish()
    }
  }

  /// Waits until all queued updates are written, so that a reader sees the events that the last command caused.
  func catchUp() async throws {
    let taken = counts.withLockedValue(\.taken)
    // Give up after five seconds, since a disk may hang.
    for _ in 0..<500 where counts.withLockedValue(\.written) < taken { try await Task.sleep(for: .milliseconds(10)) }
  }

  var recentIncidents: [Warren_V1_Incident] { incidents.withLockedValue { $0.summary(at: now()) } }

  private func recallIncidents() async throws {
    let marks = RecentIncidents.actions.map { "\"action\":\"\($0)\"" }
    let query = LogQuery(since: now() + (.zero - RecentIncidents.period))
    for try await line in LogReader(directory: directory).lines(query) {
      // Check the start of each line before decoding it, because decoding every line would delay startup.
      let head = String(decoding: line.bytes.prefix(120), as: UTF8.self)
      guard marks.contains(where: head.contains), let event = try? Warren_V1_Event(jsonUTF8Bytes: line.bytes) else {
        continue
      }
      incidents.withLockedValue { $0.add(event) }
    }
  }

  /// Ends `run` once the queued updates are written.
  func finish() { updates.continuation.finish() }

  private func userEvents(of update: ClusterStore.Update) -> [Warren_V1_Event] {
    if case .applied(let event) = update {
      guard let last, event.index == last.index, event.at == last.at else { return event.userEvents }
      return Array(event.userEvents.dropFirst(last.count))
    }
    var gap = Warren_V1_Event()
    gap.at = now().wire
    gap.kind = .cluster
    gap.action = Self.gapAction
    gap.message = "this manager was away or had not joined, and lacks earlier events; ask another with --manager"
    return [gap]
  }

  /// The recorded events that match the query, oldest first. Damaged lines are skipped.
  /// - Parameter skipsRoutine: whether to skip the routine events of tasks, which are most, without decoding them.
  func events(_ query: LogQuery, skipsRoutine: Bool = false) -> some AsyncSequence<Warren_V1_Event, any Error> {
    LogReader(directory: directory).lines(query).filter { !skipsRoutine || !Self.isRoutine($0) }
      .compactMap { try? Warren_V1_Event(jsonUTF8Bytes: $0.bytes) }
  }

  private static func isRoutine(_ line: LogLine) -> Bool {
    // A line begins with {"at":"TIME","kind":"KIND","action":"ACTION".
    let words = line.bytes.prefix(120).split(separator: UInt8(ascii: "\""))
    guard words.count > 11, words[7].elementsEqual("OBJECT_KIND_TASK".utf8) else { return false }
    return !Warren_V1_Event.notableTaskActions.contains(String(decoding: words[11], as: UTF8.self))
  }

  /// The time of the first recorded event; nil while the log is empty.
  func oldestTime() async throws -> Timestamp? {
    try await LogReader(directory: directory).lines(LogQuery()).first { _ in true }?.at
  }
}
