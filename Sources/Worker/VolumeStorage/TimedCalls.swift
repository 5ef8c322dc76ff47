import ClusterModel

/// Runs system calls that may hang, each on a thread of its own and with a time limit.
actor TimedCalls {
  private let timeout: Duration
  /// Keys with a system call that has timed out and not returned. Another would only hang as well.
  private var hanging: Set<String> = []

  init(timeout: Duration) { self.timeout = timeout }

  /// - Parameter what: for the error: `the server of volume data`.
  func run<Value: Sendable>(
    _ key: String, _ what: String, abandoned: @escaping @Sendable () -> Void = {},
    _ work: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    let silence = WarrenError(.failedPrecondition, "\(what) does not answer; check it and the network")
    if hanging.contains(key) { throw silence }
    let late: @Sendable () -> Void = {
      abandoned()
      Task { await self.returned(key) }
    }
    do {
      return try await withDeadline(timeout) { try await onOwnThread(abandoned: late, work) }
    } catch is DeadlineExceeded {
      hanging.insert(key)
      // It may have returned just now, and a name must not stay blocked for that.
      Task {
        try? await Task.sleep(for: timeout * 10)
        returned(key)
      }
      throw silence
    }
  }

  private func returned(_ key: String) { hanging.remove(key) }
}
