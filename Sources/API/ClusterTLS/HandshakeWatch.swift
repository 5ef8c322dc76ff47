import ClusterModel
import Logging
import NIOCore
import NIOTLS

/// Watches an accepted connection, and closes it if it stays unauthenticated for too long or sends too much.
///
/// The handler goes behind the TLS handler, which tells it when the handshake is complete.
final class HandshakeWatch: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let connection: PeerConnection
  private let gate: ConnectionGate
  private var limit: Scheduled<Void>?
  /// How many more bytes the peer may send; nil once it is authenticated.
  private var allowance: Int?

  init(_ connection: PeerConnection, gate: ConnectionGate) {
    self.connection = connection
    self.gate = gate
    allowance = gate.limits.strangersBytes
  }

  func channelActive(context: ChannelHandlerContext) {
    gate.entered(connection)
    let channel = context.channel
    limit = channel.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(gate.limits.handshake)) {
      channel.close(promise: nil)
    }
    context.fireChannelActive()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted? = event as? TLSUserEvent {
      limit?.cancel()
      limit = nil
      if !isKnown() {
        let channel = context.channel
        limit = channel.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(gate.limits.strangersStay)) {
          if !self.isKnown() { channel.close(promise: nil) }
        }
      }
    }
    context.fireUserInboundEventTriggered(event)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if let before = allowance {
      let rest = before - unwrapInboundIn(data).readableBytes
      allowance = rest
      if rest < 0, !isKnown() {
        let reason = "it has no identity and sent more than \(gate.limits.strangersBytes) bytes"
        if before >= 0 {
          gate.logger.warning("connection.cut", metadata: ["address": "\(connection.address)", "reason": "\(reason)"])
        }
        return context.close(promise: nil)
      }
    }
    context.fireChannelRead(data)
  }

  /// Whether the peer is an authenticated member or user. Call it only after the TLS handshake. It is called again
  /// before a connection is closed, because this manager may only just have learned that the peer joined the cluster.
  private func isKnown() -> Bool {
    guard gate.introduced(connection) else { return false }
    allowance = nil
    return true
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    gate.logger.debug("connection.failed", metadata: ["address": "\(connection.address)", "error": "\(error)"])
    context.fireErrorCaught(error)
  }

  func channelInactive(context: ChannelHandlerContext) {
    limit?.cancel()
    gate.left(connection)
    context.fireChannelInactive()
  }
}
