import Synchronization

/// Tells blocking work that the task waiting for it was cancelled.
final class ThreadCancellation: Sendable {
  private let isCancelled = Atomic(false)

  /// Runs `work` on its own thread. On cancellation this throws at once, and the work ends at its next `check`.
  static func run<Value: Sendable>(
    priority: ThreadPriority = .normal, _ work: @escaping @Sendable (ThreadCancellation) throws -> Value
  ) async throws -> Value {
    let cancellation = ThreadCancellation()
    defer { cancellation.isCancelled.store(true, ordering: .relaxed) }
    return try await onOwnThread(priority: priority) { try work(cancellation) }
  }

  func check() throws {
    if isCancelled.load(ordering: .relaxed) { throw CancellationError() }
  }
}
