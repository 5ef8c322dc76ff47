import Glibc
import NIOCore

extension HTTPServer {
  /// The IP address of the current request's client.
  package static var clientAddress: String? { connection?.remoteAddress?.ipAddress }

  /// Returns the PID of the current request's client, if it uses a unix socket; see `SO_PEERCRED` in unix(7).
  package static func clientProcess() async -> Int32? {
    guard let socket = connection as? any SocketOptionProvider else { return nil }
    // Swift does not import `struct ucred`.
    let credentials: EventLoopFuture<(pid: pid_t, uid: uid_t, gid: gid_t)> = socket.unsafeGetSocketOption(
      level: .socket, name: .init(rawValue: SO_PEERCRED))
    return try? await credentials.get().pid
  }
}
