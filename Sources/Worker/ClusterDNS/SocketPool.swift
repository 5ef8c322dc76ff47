import Foundation
import Sockets
import Synchronization

/// Unconnected sockets in a container's network namespace. The unprivileged resolver cannot create such sockets itself.
final class SocketPool: Sendable {
  private let free = Mutex<[Socket]>([])
  private let available = DispatchSemaphore(value: 0)

  var isEmpty: Bool { free.withLock { $0.isEmpty } }

  func take(withinSeconds limit: Int) -> Socket? {
    available.wait(timeout: .now() + .seconds(limit)) == .success ? free.withLock { $0.popLast() } : nil
  }

  /// Returns a socket to the pool. Connecting to `AF_UNSPEC` (see connect(2)) releases the socket's port, so that the
  /// next query gets a new random port.
  func add(_ socket: Socket) {
    try? socket.connect(to: RawAddress(bytes: [UInt8](repeating: 0, count: MemoryLayout<sockaddr>.size)))
    // Discard any pending error and late responses, so that the next query does not see them.
    var scratch: Int32 = 0
    var size = socklen_t(MemoryLayout<Int32>.size)
    getsockopt(socket.descriptor, SOL_SOCKET, SO_ERROR, &scratch, &size)
    while recv(socket.descriptor, &scratch, 1, Int32(MSG_DONTWAIT)) > 0 {}
    free.withLock { $0.append(socket) }
    available.signal()
  }
}
