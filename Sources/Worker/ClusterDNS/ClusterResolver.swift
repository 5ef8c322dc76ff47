import CLinux
package import ClusterModel
import Foundation
import Sockets
import Synchronization

/// The process `warren names`, which answers the DNS queries of a node's containers.
///
/// The resolver outlives the daemon, so lookups work while the daemon is stopped. It runs without privileges because it
/// parses untrusted queries. The daemon creates the sockets, and sends the zone over a unix socket, which is the
/// resolver's standard input.
package enum ClusterResolver {
  /// The subcommand that starts the resolver. `main` checks for it before any other setup, to keep the process small.
  package static let argument = "names"
  package static let domain = "warren.internal"
  /// The resolver's address in each container. It is Docker's 127.0.0.11, which users hard-code in configuration files.
  package static let address = IPv4Address(rawValue: 0x7f00_000b)
  /// The resolver's port, above the ephemeral range. Queries to port 53 are redirected here, which leaves 53 free for
  /// the container's own programs.
  package static let port: UInt16 = 61053

  private static let nobody: UInt32 = 65534

  /// Runs the resolver when the arguments ask for it.
  /// - Returns: the exit code, or nil when this process is not the resolver.
  package static func run(_ arguments: [String]) -> Int32? {
    var (isListening, size) = (Int32(0), socklen_t(4))
    guard arguments.dropFirst().first == argument, getsockopt(0, SOL_SOCKET, SO_ACCEPTCONN, &isListening, &size) == 0,
      isListening != 0
    else { return nil }
    mallopt(M_ARENA_MAX, 1)
    // Raise the limit of open files, because each container takes two sockets.
    var limit = rlimit()
    getrlimit(Int32(RLIMIT_NOFILE.rawValue), &limit)
    limit.rlim_cur = limit.rlim_max
    setrlimit(Int32(RLIMIT_NOFILE.rawValue), &limit)
    guard chdir("/") == 0, clinux_drop_privileges(nobody) == 0, let server = try? ResolverServer() else { return 1 }
    Thread.detachNewThread {
      let listener = Socket(adopting: 0)
      while true {
        guard let connection = try? listener.accept() else {
          sleep(1)
          continue
        }
        Thread.detachNewThread { follow(ResolverChannel(connection), server) }
      }
    }
    server.run()
  }

  /// Handles a daemon's messages until its connection ends.
  private static func follow(_ channel: ResolverChannel, _ server: ResolverServer) {
    var isReplaced = false
    do {
      while true {
        guard channel.socket.isReadable(withinMilliseconds: 1000) else {
          let counts = server.state.withLock { exchange(&$0.counts, with: [:]) }
          if !counts.isEmpty { try channel.send(.counts(counts)) }
          continue
        }
        let (message, sockets) = try channel.receive()
        guard case .handOver = message else {
          apply(message, sockets, to: server)
          continue
        }
        for (container, client) in server.state.withLock({ $0.clients }) {
          try channel.send(.serve(container: container, address: client.address), with: client.sockets)
        }
        try channel.send(.handedOver)
        isReplaced = true
      }
    } catch {
      if isReplaced || server.state.withLock({ $0.clients.isEmpty }) { retire(server) }
    }
  }

  private static func apply(_ message: ResolverChannel.Message?, _ sockets: ResolverSockets?, to server: ResolverServer)
  {
    switch message {
    case .configure(let range, let servers):
      server.state.withLock { ($0.zone.range, $0.forwarder.chosen) = (try? IPv4Subnet(range), servers) }
    case .services(let updated, let removed):
      server.state.withLock { state in
        for id in removed { state.zone.set(id, to: nil) }
        for (id, service) in updated { state.zone.set(id, to: service) }
      }
    case .serve(let container, let address):
      let own = server.state.withLock { $0.newForwarders.removeValue(forKey: container) }
      server.changeClients { $0[container] = sockets.map { .init(address: address, sockets: $0, forwarder: own) } }
    case .forward(let container, let servers):
      guard let sockets else { return }
      server.state.withLock { state in
        let pools = state.newForwarders[container]?.pools ?? (udp: SocketPool(), tcp: SocketPool())
        pools.udp.add(sockets.udp)
        pools.tcp.add(sockets.tcp)
        state.newForwarders[container] = Forwarder(chosen: servers, pools: pools)
      }
    case .close(let container): server.changeClients { $0[container] = nil }
    case .handOver, .handedOver, .counts, nil: break
    }
  }

  /// Stops accepting queries, and exits after answering those in progress.
  private static func retire(_ server: ResolverServer) -> Never {
    server.changeClients { $0 = [:] }
    for _ in 0..<50 {
      usleep(100_000)
      if server.state.withLock({ $0.threads.isEmpty }) { break }
    }
    _exit(0)
  }
}
