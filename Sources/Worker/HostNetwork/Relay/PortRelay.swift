import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// The process `warren relay FILE`, which forwards a node's published ports from IPv6 to the same ports on IPv4.
///
/// Containers have no IPv6 address, and the kernel does not translate IPv6 to IPv4. The process outlives the daemon. It
/// exits when FILE, which lists its ports, is deleted or is written by a daemon of an earlier release.
package enum PortRelay {
  /// The subcommand that starts the relay. `main` checks for it before any other setup, to keep the process small.
  package static let argument = "relay"

  private struct Listener: Hashable {
    let port: RelayedPort
    let address: SocketAddress
  }

  /// - Returns: the exit code, or nil when this process is not the relay.
  package static func run(_ arguments: [String]) -> Int32? {
    guard arguments.count == 3, arguments[1] == argument, arguments[2].hasPrefix("/") else { return nil }
    signal(SIGPIPE, SIG_IGN)
    func list() -> String { (try? String(contentsOfFile: arguments[2], encoding: .utf8)) ?? "" }
    guard let network = RelayNetwork(file: list()), let namespace = RelayRoute.enterNamespace(of: network) else {
      return 1
    }
    let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    var channels: [Listener: any Channel] = [:]
    var ports: [RelayedPort] = []
    let privateClients = NIOLockedValueBox<[ClientRange]>([])
    var clientsReadAt: ContinuousClock.Instant?
    var served: (text: String, own: [SocketAddress])?
    while case let text = list(), RelayNetwork(file: text) == network {
      defer { usleep(500_000) }
      if text != served?.text { ports = text.split(separator: "\n").compactMap { RelayedPort(line: $0) } }
      if ports.contains(where: \.isPrivate), clientsReadAt.map({ .now - $0 > .seconds(10) }) ?? true {
        let clients = ClientRange.privateHere()
        privateClients.withLockedValue { $0 = clients }
        clientsReadAt = .now
      }
      // List the addresses only if a port needs them, because the kernel describes every container's link as well.
      let devices = ports.contains(where: needsOwnAddresses) ? try? System.enumerateDevices() : nil
      let own = (devices ?? []).compactMap(\.address).filter { $0.protocol == .inet6 }
      if let served, served == (text, own) { continue }
      let wanted = Set(ports.flatMap { listeners(for: $0, own: own) })
      for listener in Set(channels.keys).subtracting(wanted) {
        try? channels.removeValue(forKey: listener)?.close().wait()
      }
      for listener in wanted where channels[listener] == nil {
        let route = RelayRoute(port: listener.port, network: network, namespace: namespace) {
          privateClients.withLockedValue { $0 }
        }
        channels[listener] = try? bind(listener, to: route, on: loop).wait()
      }
      // If a port failed to bind, try again in the next iteration: another program may have released it by then.
      served = channels.count == wanted.count ? (text, own) : nil
    }
    return 0
  }

  /// UDP needs one listener per address, since a reply must come from the address that the client used.
  private static func needsOwnAddresses(_ port: RelayedPort) -> Bool { port.isUDP && port.address == "::" }

  private static func listeners(for port: RelayedPort, own: [SocketAddress]) -> [Listener] {
    var addresses = [try? SocketAddress(ipAddress: port.address, port: 0)]
    if needsOwnAddresses(port) { addresses = own }
    return addresses.compactMap { address in
      guard var address, case .v6 = address else { return nil }
      address.port = Int(port.port)
      return Listener(port: port, address: address)
    }
  }

  private static func bind(
    _ listener: Listener, to route: RelayRoute, on loop: any EventLoop
  ) -> EventLoopFuture<any Channel> {
    let onlyIPv6 = ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only)
    if listener.port.isUDP {
      return DatagramBootstrap(group: loop).channelOption(onlyIPv6, value: 1)
        .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: DatagramRelay.largestDatagram))
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(DatagramRelay(route))
          }
        }.bind(to: listener.address)
    }
    return ServerBootstrap(group: loop).serverChannelOption(onlyIPv6, value: 1)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1).serverChannelOption(.backlog, value: 1024)
      .childChannelOption(.allowRemoteHalfClosure, value: true).childChannelOption(
        .socketOption(.so_keepalive), value: 1
      )
      .childChannelInitializer { StreamRelay.connect($0, route) }
      .bind(to: listener.address)
  }
}
