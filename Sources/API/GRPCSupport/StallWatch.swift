import Glibc
package import NIOCore

/// Closes a client's connection when no data has moved in either direction for 15 s. Add it in front of the TLS
/// handler. An idle connection must send keepalive pings or receive heartbeats.
///
/// gRPC's own keepalive timeout would also close a connection whose ping is only queued behind a large upload.
package final class StallWatch: ChannelInboundHandler {
  package typealias InboundIn = ByteBuffer

  package static let pingInterval = Duration.seconds(5)
  private static let checkMilliseconds: Int64 = 1000
  /// The connection is closed after this many consecutive checks without traffic. Checks are counted instead of elapsed
  /// time, so that time during which this process was suspended does not count.
  private static let mostIdleChecks = 15

  private var idleChecks = 0
  private var timer: Scheduled<Void>?

  package init() {}

  package func channelActive(context: ChannelHandlerContext) {
    scheduleCheck(context)
    context.fireChannelActive()
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    idleChecks = 0
    context.fireChannelRead(data)
  }

  package func channelInactive(context: ChannelHandlerContext) {
    timer?.cancel()
    timer = nil
    context.fireChannelInactive()
  }

  private func scheduleCheck(_ context: ChannelHandlerContext) {
    timer = context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(Self.checkMilliseconds)) {
      self.check(context)
    }
  }

  private func check(_ context: ChannelHandlerContext) {
    idleChecks += 1
    // During an upload the peer may send no data at all, so count its TCP acknowledgements as traffic.
    (context.channel as? any SocketOptionProvider)?.getTCPInfo().assumeIsolated().whenSuccess { info in
      if info.tcpi_unacked > 0, info.tcpi_last_ack_recv < Self.checkMilliseconds { self.idleChecks = 0 }
    }
    if idleChecks >= Self.mostIdleChecks { return context.close(promise: nil) }
    scheduleCheck(context)
  }
}
