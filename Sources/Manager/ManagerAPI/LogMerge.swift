import ClusterModel
import WarrenAPI

/// Merges the chronological logs of several tasks into one chronological log.
struct LogMerge {
  private struct Source {
    var task: TaskID
    var origin: LogOrigin
    var batches: AsyncThrowingStream<[LogLine], any Error>.Iterator
    var lines: ArraySlice<LogLine> = []
    var last: LogMark?
  }

  private let isTail: Bool
  private var sources: [Source] = []
  /// How far the log of each task was read, once it has ended.
  private(set) var last: [TaskID: LogMark] = [:]

  /// - Parameter isTail: whether the logs lack their first lines.
  init(isTail: Bool) { self.isTail = isTail }

  mutating func add(_ task: ClusterTask, _ batches: AsyncThrowingStream<[LogLine], any Error>) async throws {
    var source = Source(task: task.id, origin: LogOrigin(task), batches: batches.makeAsyncIterator())
    if try await Self.refill(&source) { sources.append(source) }
  }

  /// The oldest remaining lines, as far as they are known without waiting for a node. On a tie, the task that was added
  /// first wins.
  mutating func next() async throws -> LogBatch? {
    if let index = sources.firstIndex(where: \.lines.isEmpty), try await !Self.refill(&sources[index]) {
      let ended = sources.remove(at: index)
      last[ended.task] = ended.last
    }
    var batch = LogBatch()
    while !batch.isFull, let index = sources.indices.min(by: { time(at: $0) < time(at: $1) }),
      let line = sources[index].lines.popFirst()
    {
      if line.isNotice {
        batch.append(line)
      } else {
        batch.append(line, of: sources[index].origin)
        sources[index].last.advance(to: line.at, isTail: isTail)
      }
      if sources[index].lines.isEmpty { break }
    }
    return batch.isEmpty ? nil : batch
  }

  private func time(at index: Int) -> Timestamp { sources[index].lines.first?.at ?? .epoch }

  /// - Returns: false at the end of the source's log.
  private static func refill(_ source: inout Source) async throws -> Bool {
    while source.lines.isEmpty {
      guard let lines = try await source.batches.next() else { return false }
      source.lines = lines[...]
    }
    return true
  }
}
