import NIOCore
import NIOPosix

/// Relays a UDP port. Each client gets its own upstream socket, so that replies can be matched to the client.
final class DatagramRelay: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  static let largestDatagram = 65_536
  private static let mostClients = 2048
  /// IP_MTU_DISCOVER of ip(7). With this option off, a datagram too large for the mesh is fragmented, not dropped.
  private static let discoversMTU = ChannelOptions.Types.SocketOption(level: .ip, name: .init(rawValue: 10))

  private final class Answers: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    private let listener: any Channel
    private let client: SocketAddress

    init(through listener: any Channel, to client: SocketAddress) {
      self.listener = listener
      self.client = client
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      guard listener.isWritable else { return }
      listener.writeAndFlush(AddressedEnvelope(remoteAddress: client, data: unwrapInboundIn(data).data), promise: nil)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
      if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
    }

    /// Closes the flow. The client's next datagram starts a new one, which the kernel routes to a serving task.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
  }

  private let route: RelayRoute
  private var flows: [SocketAddress: (channel: EventLoopFuture<any Channel>, lastUse: UInt64)] = [:]
  private var datagrams: UInt64 = 0

  init(_ route: RelayRoute) { self.route = route }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let datagram = unwrapInboundIn(data)
    let client = datagram.remoteAddress
    datagrams += 1
    if flows[client] == nil {
      if flows.count >= Self.mostClients { closeLeastUsedHalf() }
      let flow = open(for: client, through: context.channel)
      flows[client] = (flow, datagrams)
      flow.flatMap(\.closeFuture).assumeIsolated().whenComplete { _ in
        if self.flows[client]?.channel === flow { self.flows[client] = nil }
      }
    }
    flows[client]?.lastUse = datagrams
    flows[client]?.channel.whenSuccess { flow in
      if flow.isWritable, let target = flow.remoteAddress {
        flow.writeAndFlush(AddressedEnvelope(remoteAddress: target, data: datagram.data), promise: nil)
      }
    }
  }

  /// Closes the least recently used half of the flows. Flows pile up, because DNS clients use a new port per query.
  private func closeLeastUsedHalf() {
    for (client, flow) in flows.sorted(by: { $0.value.lastUse < $1.value.lastUse }).prefix(flows.count / 2) {
      flows[client] = nil
      flow.channel.whenSuccess { $0.close(promise: nil) }
    }
  }

  private func open(for client: SocketAddress, through listener: any Channel) -> EventLoopFuture<any Channel> {
    route.connect(for: client, on: listener.eventLoop) { ends in
      DatagramBootstrap(group: listener.eventLoop).channelOption(Self.discoversMTU, value: 0)
        .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.largestDatagram))
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandlers(
              IdleStateHandler(allTimeout: .seconds(120)), Answers(through: listener, to: client))
          }
        }.bind(to: ends.source).flatMap { flow in
          flow.connect(to: ends.target).map { flow }.always { if case .failure = $0 { flow.close(promise: nil) } }
        }
    }
  }
}
