import ClusterModel
import Listeners
import NIOConcurrencyHelpers
import NIOCore
import NIOTLS

/// Falls back from a manager's first API port, which an application may hold, to its second port.
///
/// gRPC tries one address after the other. This type limits how long gRPC waits at each address: an application may
/// never answer a handshake, and a firewall may drop what is sent to the second port.
final class PortFallback: Sendable {
  /// A handshake that takes longer is given up if the second port accepts connections.
  private static let slowHandshake = TimeAmount.milliseconds(300)
  private static let shortestConnectTimeout = TimeAmount.milliseconds(100)

  private let ports: OwnPort
  /// The connect timeout for each second-port address. It depends on the outcome of the attempt on the first port.
  private let connectTimeouts = NIOLockedValueBox<[String: TimeAmount]>([:])
  private let listeners = NIOLockedValueBox<Set<String>>([])

  init(_ ports: OwnPort) { self.ports = ports }

  /// Whether some program has accepted a connection on this first port.
  func hasListener(at address: SocketAddress) -> Bool { listeners.withLockedValue { $0.contains(address.dialText) } }

  /// The same host's second port; nil unless the address has the default port.
  func second(of address: SocketAddress) -> SocketAddress? {
    guard address.port == Int(ports.port) else { return nil }
    var second = address
    second.port = Int(ports.secondPort)
    return second
  }

  /// Watches one attempt, behind the TLS handler.
  final class Handler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let fallback: PortFallback
    private let failures: DialFailures
    private var address: SocketAddress?
    private var isSecured = false

    init(_ fallback: PortFallback, failures: DialFailures) {
      self.fallback = fallback
      self.failures = failures
    }

    func connect(context: ChannelHandlerContext, to address: SocketAddress, promise: EventLoopPromise<Void>?) {
      self.address = address
      let channel = context.channel
      let connected = promise ?? context.eventLoop.makePromise()
      if let second = fallback.second(of: address) {
        connected.futureResult.whenSuccess { [fallback] in
          fallback.listeners.withLockedValue { _ = $0.insert(address.dialText) }
        }
        watchFirst(channel, connected: connected.futureResult, second: second)
      } else if let timeout = fallback.connectTimeouts.withLockedValue({ $0.removeValue(forKey: address.dialText) }) {
        let timer = context.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
        connected.futureResult.whenComplete { _ in timer.cancel() }
      }
      context.connect(to: address, promise: connected)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
      if case .handshakeCompleted? = event as? TLSUserEvent {
        isSecured = true
        // The manager answered on the second port, so clear any failure that an application caused on the first.
        if var first = address, first.port == Int(fallback.ports.secondPort) {
          first.port = Int(fallback.ports.port)
          failures[first.dialText] = nil
        }
      }
      context.fireUserInboundEventTriggered(event)
    }

    private func watchFirst(_ channel: any Channel, connected: EventLoopFuture<Void>, second: SocketAddress) {
      let loop = channel.eventLoop
      let start = loop.now
      let allow = { [fallback] (timeout: TimeAmount?) in
        fallback.connectTimeouts.withLockedValue { $0[second.dialText] = timeout }
      }
      allow(shortestConnectTimeout)
      connected.assumeIsolated().whenComplete { result in
        switch result {
        // Some program listens, so the machine is up. Allow the second port time for one retransmission.
        case .success: allow(.milliseconds(1500))
        // The first port refused the connection, so the manager is probably down and the next manager should be tried
        // soon. The refusal took one round trip, so allow the second port about two.
        case .failure(is IOError): allow(shortestConnectTimeout + min((loop.now - start) * 2, .seconds(1)))
        case .failure: break
        }
      }
      let timer = loop.assumeIsolated().scheduleTask(in: slowHandshake) { [self] in
        guard !isSecured, let place = HostPort(second.dialText) else { return }
        place.acceptsConnections(on: loop).assumeIsolated().whenSuccess { [self] accepts in
          guard accepts, !isSecured else { return }
          allow(nil)
          channel.close(promise: nil)
        }
      }
      channel.closeFuture.whenComplete { _ in timer.cancel() }
    }
  }
}
