import HummingbirdCore
import NIOCore
import Synchronization

/// Holds an accepted connection until the task that serves it takes it.
///
/// A listener that closes drops the connections that it has accepted and not yet delivered. NIO ends the process when
/// an `NIOAsyncChannel` is dropped without `executeThenClose`, so `deinit` closes an undelivered connection.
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
