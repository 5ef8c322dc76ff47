import ClusterModel

/// Runs system calls that may hang, each on a thread of its own and with a time limit.
package actor TimedCalls {
  private let timeout: Duration
  private let retryAfter: Duration
  /// The keys whose system call has timed out and not yet returned. Another call with such a key would hang too.
  private var hanging: Set<String> = []

  /// - Parameter retryAfter: when to try a key again although its call still hangs; nil for ten timeouts.
  package init(timeout: Duration, retryAfter: Duration? = nil) {
    self.timeout = timeout
    self.retryAfter = retryAfter ?? timeout * 10
  }

  /// - Parameter what: the subject of the timeout's error message, such as `the server of volume data`.
  package func run<Value: Sendable>(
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
      // If the call returned just before the insert above, nothing else would remove the key. So remove it later.
      Task {
        try? await Task.sleep(for: retryAfter)
        returned(key)
      }
      throw silence
    }
  }

  private func returned(_ key: String) { hanging.remove(key) }
}
