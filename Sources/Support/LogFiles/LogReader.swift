package import ClusterModel

/// Reads a container's log files while they are being written and rotated.
package struct LogReader: Sendable {
  package var directory: String
  private let notesGaps: Bool

  /// - Parameter notesGaps: whether a line without a time says where a rotation may have deleted requested lines. A
  ///   reader that follows always gets that line if a rotation overtakes it.
  package init(directory: String, notesGaps: Bool = false) {
    self.directory = directory
    self.notesGaps = notesGaps
  }

  /// Returns the requested lines, oldest first. A directory without logs reads as empty.
  /// - Parameter finished: with `query.follow`, called whenever the reader reaches the end of the log. It must return
  ///   true once nothing more will be written.
  package func lines(
    _ query: LogQuery, finished: @escaping @Sendable () async -> Bool = { false }
  ) -> AsyncThrowingStream<LogLine, any Error> {
    let cursor = LogCursor(directory: directory, query: query, notesGaps: notesGaps, finished: finished)
    return AsyncThrowingStream { try await cursor.next() }
  }

  /// Returns the same lines as `lines`, in batches of those that are at hand. That is much faster for a large log.
  package func batches(
    _ query: LogQuery, finished: @escaping @Sendable () async -> Bool = { false }
  ) -> AsyncThrowingStream<[LogLine], any Error> {
    let cursor = LogCursor(directory: directory, query: query, notesGaps: notesGaps, finished: finished)
    return AsyncThrowingStream { try await cursor.nextBatch() }
  }
}
