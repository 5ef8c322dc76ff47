package import ClusterModel
package import GRPCCore
package import GRPCNIOTransportHTTP2Posix
package import GRPCSupport
import NIOConcurrencyHelpers
package import NIOCore
import NIOPosix

/// Connects to any of a list of managers, and records the outcome of each attempt.
package final class ManagerReach: Sendable {
  /// HTTP/2's flow control window, in both directions. A stream with a slow reader buffers several times this size.
  package static let windowSize = 1 << 20

  package let addresses: [HostPort]
  /// The traffic of all connections to these managers.
  package let traffic = ConnectionTraffic()
  private let failures = DialFailures()
  private let fallback: PortFallback
  private let found = NIOLockedValueBox<[HostPort: Result<[NIOCore.SocketAddress], WarrenError>]>([:])

  /// - Throws: `invalidArgument` if the list is empty, or an address is not `HOST:PORT`.
  package init(_ addresses: [String], defaultPorts: OwnPort = .api) throws(WarrenError) {
    if addresses.isEmpty {
      throw WarrenError(.invalidArgument, "no manager is named; give the address of at least one")
    }
    self.addresses = try addresses.map(HostPort.init(manager:))
    fallback = PortFallback(defaultPorts)
  }

  package init(_ address: HostPort) {
    addresses = [address]
    fallback = PortFallback(.api)
  }

  /// Returns a transport that tries the managers in turn until one connects. Each attempt resolves their names again.
  /// - Parameters:
  ///   - sendsPings: false if the manager sends heartbeats for as long as the connection is used.
  ///   - serviceConfig: by default a call does not wait for a manager that cannot be reached.
  package func transport(
    _ tls: ManagerTLS, sendsPings: Bool = true,
    serviceConfig: ServiceConfig = ServiceConfig(methodConfig: [
      MethodConfig(names: [.init(service: "")], waitForReady: false)
    ])
  ) throws -> HTTP2ClientTransport.Posix {
    var registry = NameResolverRegistry()
    registry.registerFactory(ReachResolver())
    let turn = HandshakeTurn(to: addresses)
    return try HTTP2ClientTransport.Posix(
      target: ReachTarget(reach: self, turn: turn), transportSecurity: .customSecure,
      config: .defaults { config in
        config.http2.authority = "manager.warren"
        config.http2.targetWindowSize = Self.windowSize
        config.connection.flushCoalescing = nil
        config.connection.maxIdleTime = nil
        // `StallWatch` detects a manager that stops responding, so gRPC's own keepalive timeout is set very high.
        config.connection.keepalive =
          sendsPings ? .init(time: StallWatch.pingInterval, timeout: .seconds(3600), allowWithoutCalls: true) : nil
        config.backoff.initial = .milliseconds(50)
        config.backoff.max = .seconds(1)
        config.channelDebuggingCallbacks.onCreateHTTP2Stream = ClosedStreamGuard.install
        config.channelDebuggingCallbacks.onCreateTCPConnection = { [fallback, failures, traffic] channel in
          channel.eventLoop.makeCompletedFuture {
            let handler = PortFallback.Handler(fallback, failures: failures)
            try channel.pipeline.syncOperations.addHandlers(
              [handler, HandshakeTurn.Handler(turn), FrameBoundary()], position: .first)
            try tls.secure(channel, failures: failures)
            try channel.pipeline.syncOperations.addHandler(StallWatch(), position: .first)
            try traffic.observe(channel)
          }
        }
      },
      resolverRegistry: registry, serviceConfig: serviceConfig)
  }

  /// A line for each manager: its address, and why it was not reached.
  package var report: [String] {
    addresses.map { address in
      switch found.withLockedValue({ $0[address] }) {
      case .failure(let error): "\(address): \(error.message)"
      case .success(let targets):
        "\(address): \(targets.lazy.compactMap(failure).first?.message ?? "it did not answer; check its log, then try again")"
      case nil: "\(address): it was not tried"
      }
    }
  }

  /// Why the first manager was not reached, if that is known.
  package var reason: WarrenError? {
    switch addresses.first.flatMap({ address in found.withLockedValue { $0[address] } }) {
    case .failure(let error): error
    case .success(let targets): targets.lazy.compactMap(failure).first
    case nil: nil
    }
  }

  private func failure(at target: NIOCore.SocketAddress) -> WarrenError? {
    guard let first = failures[target.dialText] else { return nil }
    guard let second = fallback.second(of: target), let other = failures[second.dialText] else { return first }
    // The first port may belong to an application, so a certificate error from the fallback port is more relevant.
    if other.code == .unauthenticated { return other }
    guard fallback.hasListener(at: target) else { return first }
    let hint = "if a service publishes that port, open \(second.port ?? 0)/tcp, the second port of the API"
    return WarrenError(first.code, "\(first.message); \(hint)", reason: first.reason)
  }

  /// Whether a server answered with an untrusted certificate, in which case retrying is pointless.
  package var isRefused: Bool { failures.all.values.contains { $0.code == .unauthenticated } }

  /// Resolves the managers' addresses, and puts the fastest to connect first. Failed look-ups appear in `report`.
  /// - Throws: if no address resolves.
  package func resolve() async throws -> [NIOCore.SocketAddress] {
    var targets: [NIOCore.SocketAddress] = []
    for address in addresses {
      do throws(WarrenError) {
        let these = try await address.resolve()
        found.withLockedValue { $0[address] = .success(these) }
        targets += these
      } catch {
        // A cancelled look-up must not overwrite the result of the last completed one.
        if Task.isCancelled { throw error }
        found.withLockedValue { $0[address] = .failure(error) }
      }
    }
    if targets.isEmpty { throw RPCError(code: .unavailable, message: "no address of a manager can be resolved") }
    let ordered = targets.count == 1 ? targets : await Self.quickestFirst(targets)
    return ordered.flatMap { [$0, fallback.second(of: $0)].compactMap(\.self) }
  }

  /// Moves the fastest address to the front. gRPC tries addresses in order, and would wait at each unreachable one.
  private static func quickestFirst(_ targets: [NIOCore.SocketAddress]) async -> [NIOCore.SocketAddress] {
    let loop = NIOSingletons.posixEventLoopGroup.any()
    let race = ClientBootstrap(group: loop).resolver(Known(targets: targets, loop: loop)).connectTimeout(.seconds(2))
    guard let winner = try? await race.connect(host: "manager.warren", port: 0).get() else { return targets }
    winner.close(promise: nil)
    return targets.filter { $0 == winner.remoteAddress } + targets.filter { $0 != winner.remoteAddress }
  }
}

/// A resolver that returns a fixed list of addresses, so that NIO races connections to them, 250 ms apart (RFC 8305).
private struct Known: Resolver {
  let targets: [NIOCore.SocketAddress]
  let loop: any EventLoop

  func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[NIOCore.SocketAddress]> {
    loop.makeSucceededFuture(targets.filter { $0.protocol == .inet })
  }
  func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[NIOCore.SocketAddress]> {
    loop.makeSucceededFuture(targets.filter { $0.protocol == .inet6 })
  }
  func cancelQueries() {}
}

private struct ReachTarget: ResolvableTarget {
  let reach: ManagerReach
  let turn: HandshakeTurn
}

private struct ReachResolver: NameResolverFactory {
  func resolver(for target: ReachTarget) -> NameResolver {
    NameResolver(
      names: RPCAsyncSequence(wrapping: Lookups(target: target)), updateMode: .pull, authority: "manager.warren")
  }

  struct Lookups: AsyncSequence, AsyncIteratorProtocol, Sendable {
    typealias Element = NameResolutionResult
    let target: ReachTarget

    func makeAsyncIterator() -> Lookups { self }

    func next() async throws -> NameResolutionResult? { try await next(isolation: nil) }

    func next(isolation actor: isolated (any Actor)?) async throws(any Error) -> NameResolutionResult? {
      try await target.turn.beforeAttempt()
      let addresses = try await target.reach.resolve().compactMap { address -> GRPCNIOTransportCore.SocketAddress? in
        guard let ip = address.ipAddress, let port = address.port else { return nil }
        return ip.contains(":") ? .ipv6(host: ip, port: port) : .ipv4(host: ip, port: port)
      }
      return NameResolutionResult(endpoints: [Endpoint(addresses: addresses)], serviceConfig: nil)
    }
  }
}
