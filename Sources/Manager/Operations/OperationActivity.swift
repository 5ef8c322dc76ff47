package import ClusterModel
import NIOConcurrencyHelpers

/// What the leader's operations and its API calls share in memory. It changes too often to be written to the log.
package final class OperationActivity: Sendable {
  /// A client that reads a volume whose users are stopped.
  struct Reader: Hashable {
    let volume: String
    let number: Int
  }

  private struct State {
    var progress: [OperationID: CopyProgress] = [:]
    /// For how long each has made no progress.
    var readers: [Reader: Duration] = [:]
    var readerCount = 0
    var completedExports: Set<OperationID> = []
  }

  private let state = NIOLockedValueBox(State())

  package init() {}

  package func progress(of id: OperationID) -> CopyProgress? { state.withLockedValue { $0.progress[id] } }

  func report(_ progress: CopyProgress?, of id: OperationID) { state.withLockedValue { $0.progress[id] = progress } }

  func addReader(of volume: String) -> Reader {
    state.withLockedValue { state in
      state.readerCount += 1
      let reader = Reader(volume: volume, number: state.readerCount)
      state.readers[reader] = .zero
      return reader
    }
  }

  /// - Returns: false when the reader has been dropped.
  func renew(_ reader: Reader) -> Bool {
    state.withLockedValue { state in
      guard state.readers[reader] != nil else { return false }
      state.readers[reader] = .zero
      return true
    }
  }

  /// - Parameter completed: the operation, if the reader got the whole archive.
  func remove(_ reader: Reader, completed: OperationID? = nil) {
    state.withLockedValue { state in
      state.readers[reader] = nil
      if let completed { state.completedExports.insert(completed) }
    }
  }

  func hasReaders(of volume: String) -> Bool { state.withLockedValue { $0.readers.keys.contains { $0.volume == volume } } }

  /// Lets time pass for a volume's readers, and drops those that have made no progress within the limit.
  func ageReaders(of volume: String, by time: Duration, limit: Duration) {
    state.withLockedValue { state in
      for (reader, idle) in state.readers where reader.volume == volume {
        state.readers[reader] = idle + time < limit ? idle + time : nil
      }
    }
  }

  func hasCompletedExport(_ id: OperationID) -> Bool { state.withLockedValue { $0.completedExports.contains(id) } }

  func forget(_ id: OperationID) {
    state.withLockedValue { state in
      state.progress[id] = nil
      state.completedExports.remove(id)
    }
  }
}
