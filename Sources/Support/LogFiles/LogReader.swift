package import ClusterModel

/// Reads a container's log files while they are being written and rotated.
package struct LogReader: Sendable {
  /// The log directory that the container was given.
  package var directory: String

  package init(directory: String) { self.directory = directory }

  /// Returns the requested lines, oldest first. A directory without logs reads as empty.
  ///
  /// - Parameter finished: called at each end of file with `follow`; returns true once nothing more will be written.
  package func lines(
    _ query: LogQuery, finished: @escaping @Sendable () async -> Bool = { false }
  ) -> AsyncThrowingStream<LogLine, any Error> {
    let cursor = LogCursor(directory: directory, query: query, finished: finished)
    return AsyncThrowingStream { try await cursor.next() }
  }
}
