import ProgramSupport
import ServiceLifecycle

/// Registers the daemon's socket under its API address while the daemon runs, so that clients can find the socket by
/// that address.
struct SocketRegistration: Service {
  let socket: String
  let address: String

  func run() async throws {
    DaemonSocket.register(socket, address: address)
    try? await gracefulShutdown()
    DaemonSocket.unregister(address: address)
  }
}
