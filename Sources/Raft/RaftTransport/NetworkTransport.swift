package import ClusterModel
import Listeners
package import Logging
package import NIOCore
import NIOPosix
package import Raft
import ServiceLifecycle

/// The production `RaftTransport`: length-prefixed protobuf frames (`Frame`) over mutual TLS.
///
/// Each member dials the connections that it sends over. To each `Peer` it keeps one `Link` for control messages and
/// one for entries, and it opens a third connection for each snapshot, so that heartbeats never wait behind data. A
/// connection starts with a `Hello`, which the receiver checks against its peers and the sender's certificate.
///
/// `send` never blocks: it puts messages into the bounded `Outbox`, and reports the member as unreachable when one is
/// dropped. `TransportCore` does everything else on one event loop. Links reconnect with a `Backoff`, and a
/// `LossDetector` reports a peer whose process has died.
///
/// The transport binds its port in `listen`, accepts connections from `attach` on, and runs until `stop` or the
/// graceful shutdown of its service.
package final class NetworkTransport: RaftTransport, Service {
  /// The listening address, with the port that was actually bound.
  package let address: HostPort

  private let loop: any EventLoop
  private let core: NIOLoopBound<TransportCore>
  private let outbox: Outbox
  private let listener: any Channel

  private init(
    address: HostPort, loop: any EventLoop, core: NIOLoopBound<TransportCore>, outbox: Outbox, listener: any Channel
  ) {
    self.address = address
    self.loop = loop
    self.core = core
    self.outbox = outbox
    self.listener = listener
  }

  /// - Throws: `.failedPrecondition` if the address cannot be bound, or the certificates cannot be used.
  package static func listen(
    _ configuration: TransportConfiguration, on loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any(),
    logger: Logger
  ) async throws -> NetworkTransport {
    let host = configuration.listen.host
    if case .plaintextForTestsOnLoopback = configuration.security, !["127.0.0.1", "::1"].contains(host) {
      throw WarrenError(
        .invalidArgument, "Raft must not be spoken without TLS on \(host). Give certificates, or listen on 127.0.0.1.")
    }
    let outbox = Outbox(limits: configuration.limits)
    let incidents = Incidents(logger: logger)
    let core: NIOLoopBound<TransportCore>
    do {
      core = try await loop.submit {
        NIOLoopBound(try TransportCore(configuration, loop, outbox, incidents), eventLoop: loop)
      }.get()
    } catch {
      throw WarrenError(
        .failedPrecondition, "The certificates for talking to other managers cannot be used.", cause: error)
    }
    let listener: any Channel
    do { listener = try await bind(configuration, loop, core) } catch {
      throw WarrenError(
        .failedPrecondition,
        "cannot listen for other managers on \(HostPort(host: host.isEmpty ? "*" : host, port: configuration.listen.port)); "
          + "another program may use the port, or this machine may not have the address; choose another with --bind-addr",
        cause: error)
    }
    let address = HostPort(host: host, port: listener.localAddress?.port ?? configuration.listen.port)
    return NetworkTransport(address: address, loop: loop, core: core, outbox: outbox, listener: listener)
  }

  /// Binds the listener without accepting yet. Until `attach`, connections wait in the kernel's backlog.
  private static func bind(
    _ configuration: TransportConfiguration, _ loop: any EventLoop, _ core: NIOLoopBound<TransportCore>
  ) async throws
    -> any Channel
  {
    var bootstrap = ServerBootstrap(group: loop)
      .serverChannelOption(.backlog, value: 256)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.autoRead, value: false)
      .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try core.value.accept(channel) } }
    for option in SocketOption.all(silence: configuration.limits.silence) {
      bootstrap = bootstrap.childChannelOption(option.option, value: option.value)
    }
    let listen = configuration.listen
    let listener = try configuration.ports?.second ?? TCPListener(host: listen.host, port: listen.port, for: .managers)
    return try await bootstrap.withBoundSocket(listener.descriptor).get()
  }

  package func attach(_ user: any RaftTransportUser) {
    loop.execute {
      self.core.value.user = user
      self.core.value.keepSendingStatus()
      self.listener.setOption(.autoRead, value: true).whenFailure { _ in }
      self.core.value.configuration.ports?.serve(through: self.listener)
    }
  }

  package func send(_ messages: [Message]) {
    if outbox.add(messages) { loop.execute { self.core.value.drain() } }
  }

  package func setPeers(_ peers: [MemberID: HostPort], former: [MemberID: HostPort]) {
    loop.execute { self.core.value.setPeers(peers, former: former) }
  }

  /// Sets the certificates for new connections. Existing connections stay, unless a root is no longer trusted.
  /// - Throws: `.failedPrecondition` if the certificates cannot be used; the previous ones stay in effect.
  package func setCertificates(_ certificates: TransportCertificates) async throws {
    do { try await loop.submit { try self.core.value.setSecurity(.mutualTLS(certificates)) }.get() } catch {
      throw WarrenError(
        .failedPrecondition, "The certificates for talking to other managers cannot be used.", cause: error)
    }
  }

  /// Closes each connection whose peer certificate is no longer valid for the member at the other end.
  package func cutUntrusted() { loop.execute { self.core.value.cutUntrusted() } }

  package func run() async throws {
    let (shutdown, continuation) = AsyncStream.makeStream(of: Void.self)
    await withTaskCancellationOrGracefulShutdownHandler {
      for await _ in shutdown {}
    } onCancelOrGracefulShutdown: {
      continuation.finish()
    }
    await stop()
  }

  /// Stops listening, sends the queued messages for at most `TransportLimits.flush`, and closes all connections.
  /// Idempotent.
  package func stop() async {
    listener.close(promise: nil)
    let loop = loop
    let core = core
    let done = loop.flatSubmit {
      let promise = loop.makePromise(of: Void.self)
      let timer = loop.assumeIsolated().scheduleTask(in: TimeAmount(core.value.limits.flush)) { promise.succeed() }
      core.value.stop().assumeIsolated().whenComplete { _ in
        timer.cancel()
        promise.succeed()
      }
      return promise.futureResult
    }
    try? await done.get()
    for task in (try? await loop.submit { core.value.close() }.get()) ?? [] { await task.value }
  }
}
