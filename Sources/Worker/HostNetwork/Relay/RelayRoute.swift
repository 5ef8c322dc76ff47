import CLinux
import ClusterModel
import NIOCore
import NIOPosix

/// Chooses the IPv4 source and destination addresses with which the relay forwards an IPv6 client's connection.
struct RelayRoute: Sendable {
  struct Ends: Sendable {
    var source: SocketAddress
    var target: SocketAddress
    /// Whether the client is on this node, at `::1`.
    var isLoopback: Bool
  }

  let port: RelayedPort
  let network: RelayNetwork
  /// An event loop whose thread is in the relay's network namespace.
  let namespace: any EventLoop
  /// The clients that a private port answers. They change with the node's addresses.
  var privateClients: @Sendable () -> [ClientRange] = { [] }

  /// Calls `open` on a thread in the relay's network namespace, or on the current thread for a loopback client. NIO
  /// creates a socket on the calling thread, and the socket stays in that thread's namespace.
  func connect(
    for client: SocketAddress?, on loop: any EventLoop,
    _ open: @escaping @Sendable (Ends) -> EventLoopFuture<any Channel>
  ) -> EventLoopFuture<any Channel> {
    do {
      let ends = try ends(for: client)
      return ends.isLoopback ? open(ends) : namespace.flatSubmit { open(ends) }.hop(to: loop)
    } catch { return loop.makeFailedFuture(error) }
  }

  private func ends(for client: SocketAddress?) throws -> Ends {
    guard let client, case .v6(let address) = client else { throw SocketAddressError.unsupported }
    if port.isPrivate, !privateClients().contains(where: { $0.contains(client) }) {
      throw ChannelError.ioOnClosedChannel
    }
    let isLoopback = client.ipAddress == "::1"
    let bytes = withUnsafeBytes(of: address.address.sin6_addr) { Array($0) }
    let outsideSource = port.sendsHeader ? IngressProxy.relaySource : network.source(for: bytes).description
    let target = isLoopback ? RelayNetwork.loopbackTarget : RelayNetwork.gateway.description
    return Ends(
      source: try SocketAddress(ipAddress: isLoopback ? "127.0.0.1" : outsideSource, port: 0),
      target: try SocketAddress(ipAddress: target, port: Int(port.port)), isLoopback: isLoopback)
  }

  /// Starts the thread for `namespace`. Afterwards that thread has no capabilities, and the caller keeps only
  /// CAP_NET_BIND_SERVICE. Call this before the process has other threads, since capabilities belong to threads.
  /// - Returns: nil if a step fails.
  static func enterNamespace(of network: RelayNetwork) -> (any EventLoop)? {
    let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    let hasEntered = loop.submit {
      clinux_enter_network_namespace(network.namespacePath) == 0 && clinux_drop_capabilities(false) == 0
    }
    return (try? hasEntered.wait()) == true && clinux_drop_capabilities(true) == 0 ? loop : nil
  }
}
