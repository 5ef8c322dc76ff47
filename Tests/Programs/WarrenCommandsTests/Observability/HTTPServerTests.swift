import Glibc
import HTTPServing
import HummingbirdCore
import Logging
import NIOCore
import NIOPosix
import Testing

@Suite(.timeLimit(.minutes(10))) struct HTTPServerTests {
  /// A socket that listens on a loopback port of the kernel's choice.
  private func listeningSocket() throws -> (descriptor: CInt, address: SocketAddress) {
    let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue), 0)
    let bound = try SocketAddress(ipAddress: "127.0.0.1", port: 0).withSockAddr { bind(descriptor, $0, socklen_t($1)) }
    try #require(bound == 0 && listen(descriptor, 16) == 0)
    var address = sockaddr_in()
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    _ = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &length) }
    }
    return (descriptor, SocketAddress(address))
  }

  @Test func stoppingAnHTTPServerClosesConnectionsItIsStillAccepting() async throws {
    let server = HTTPServer(connectionLimit: 16, timeout: .seconds(3600), logger: Logger(label: "test")) { _ in
      Response(.ok, type: "text/plain", text: "")
    }
    for _ in 0..<50 {
      let (descriptor, address) = try listeningSocket()
      var clients: [any Channel] = []
      let bootstrap = ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      for _ in 0..<8 { clients.append(try await bootstrap.connect(to: address).get()) }
      try await Task { try await server.run(on: descriptor) { _ in withUnsafeCurrentTask { $0?.cancel() } } }.value
      for client in clients { try await client.closeFuture.get() }
    }
  }
}
