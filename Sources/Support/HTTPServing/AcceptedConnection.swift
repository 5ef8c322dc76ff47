import HummingbirdCore
import NIOCore
import Synchronization

/// Wraps an accepted connection, and closes it if no task ever calls `take`.
///
/// When a listener closes, it drops the connections that it has accepted but not yet delivered. NIO crashes the process
/// if an `NIOAsyncChannel` is dropped without `executeThenClose`, so `deinit` makes that call.
final class AcceptedConnection: Sendable {
  private let connection: HTTP1Channel.Value
  private let isTaken = Atomic(false)

  init(_ connection: HTTP1Channel.Value) { self.connection = connection }

  deinit {
    if isTaken.load(ordering: .relaxed) { return }
    Task { [connection] in try? await connection.executeThenClose { _, _ in } }
  }

  /// Returns the connection, on which the caller must then call `executeThenClose`.
  func take() -> HTTP1Channel.Value {
    isTaken.store(true, ordering: .relaxed)
    return connection
  }
}
