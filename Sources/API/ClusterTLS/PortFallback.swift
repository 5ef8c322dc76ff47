import ClusterModel
import Listeners
import NIOConcurrencyHelpers
import NIOCore
import NIOTLS

/// Makes a client try a manager's fallback (second) API port, since an application may occupy the default (first) port.
///
/// gRPC tries addresses in turn, and this type limits the wait at each. Without a limit, gRPC would be held up by an
/// application that never answers the TLS handshake, or by a firewall that drops packets to the fallback port.
final class PortFallback: Sendable {
  /// How long a handshake on the default port may take before the client tries the fallback port, if that is open.
  private static let slowHandshake = TimeAmount.milliseconds(300)
  private static let shortestConnectTimeout = TimeAmount.milliseconds(100)

  private let ports: OwnPort
  /// The connect timeout for each fallback address. It depends on how the attempt on the default port ended.
  private let connectTimeouts = NIOLockedValueBox<[String: TimeAmount]>([:])
  private let listeners = NIOLockedValueBox<Set<String>>([])

  init(_ ports: OwnPort) { self.ports = ports }

  /// Whether a TCP connection to this address has ever succeeded, to a manager or to any other program.
  func hasListener(at address: SocketAddress) -> Bool { listeners.withLockedValue { $0.contains(address.dialText) } }

  /// The same host with the fallback API port; nil unless `address` has the default API port.
  func second(of address: SocketAddress) -> SocketAddress? {
    guard address.port == Int(ports.port) else { return nil }
    var second = address
    second.port = Int(ports.secondPort)
    return second
  }

  /// Applies the timeouts to one connection attempt. Add it after the TLS handler.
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
        // The manager answered on the fallback port, so clear any error recorded for its default port.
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
        // The default port accepted the connection, so the machine is up. Give the fallback port time for a TCP retry.
        case .success: allow(.milliseconds(1500))
        // The default port refused the connection, so the manager is probably down. Wait only about two round trips for
        // the fallback port before trying the next manager. The refusal itself took one round trip.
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
