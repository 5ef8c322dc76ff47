import CLinux
import Foundation
import Glibc
import NIOConcurrencyHelpers
import NIOCore

/// Opens a TCP connection from inside a network namespace.
///
/// A dedicated thread creates the socket inside the namespace, and the socket keeps that namespace afterwards. The same
/// thread waits until the socket is connected, because NIO can adopt only connected sockets.
final class Dial: Sendable {
  private struct State {
    /// The socket, while it is being connected.
    var descriptor: CInt?
    var isCancelled = false
  }

  private let state = NIOLockedValueBox(State())

  /// - Parameter namespace: the namespace's file, or nil for the caller's own.
  /// - Returns: a socket that the caller has to close.
  /// - Throws: `DialFailure`, or `CancellationError` as soon as the task is cancelled.
  static func connect(to server: ServerAddress, in namespace: String?) async throws -> CInt {
    let dial = Dial()
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<CInt, any Error>) in
        Thread.detachNewThread { continuation.resume(with: Result { try dial.connect(to: server, in: namespace) }) }
      }
    } onCancel: {
      dial.cancel()
    }
  }

  private func connect(to server: ServerAddress, in namespace: String?) throws -> CInt {
    var descriptor: CInt = -1
    var call: UnsafePointer<CChar>?
    let type = CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
    var failure = clinux_socket_in_namespace(
      namespace, CInt(server.socket.protocol.rawValue), type, 0, &descriptor, &call)
    guard failure == 0 else { throw Self.error(failure, call, namespace) }

    failure = begin(server, descriptor)
    if failure == EINPROGRESS { failure = clinux_finish_connecting(descriptor) }
    let isCancelled = state.withLockedValue {
      $0.descriptor = nil
      return $0.isCancelled
    }
    if failure == 0 && !isCancelled { return descriptor }
    close(descriptor)
    throw isCancelled ? CancellationError() : DialFailure(failure, to: server)
  }

  /// Starts connecting under the lock, so that a connection never begins after a cancellation.
  private func begin(_ server: ServerAddress, _ descriptor: CInt) -> CInt {
    state.withLockedValue {
      if $0.isCancelled { return ECANCELED }
      $0.descriptor = descriptor
      return server.socket.withSockAddr { Glibc.connect(descriptor, $0, socklen_t($1)) } == 0 ? 0 : errno
    }
  }

  private func cancel() {
    state.withLockedValue {
      $0.isCancelled = true
      if let descriptor = $0.descriptor { shutdown(descriptor, CInt(SHUT_RDWR)) }
    }
  }

  private static func error(_ number: CInt, _ call: UnsafePointer<CChar>?, _ namespace: String?) -> DialFailure {
    let name = call.map { String(cString: $0) } ?? ""
    guard let namespace, ["open", "setns"].contains(name) else { return DialFailure(number, "no socket (\(name))") }
    return DialFailure(number, "cannot enter the network namespace \(namespace) (\(name))")
  }
}
