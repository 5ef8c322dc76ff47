import Logging
import NIOCore
import NIOSSL
import Raft

/// A connection that another member opened to this one. Used on its event loop only.
final class IncomingConnection: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private let core: TransportCore
  let channel: any Channel
  /// The remote address, as the key for the per-source limit on unauthenticated connections.
  let source: String
  let since = NIODeadline.now()
  private var reader = FrameSplitter(limit: FrameLimits.hello)
  private var timer: Scheduled<Void>?
  private var end = LossDetector.End.byPeer
  private var isOver = false
  /// The member at the other end; nil until its `Hello` is accepted.
  private(set) var peer: Peer?
  private(set) var purpose = Purpose.control
  /// The messages decoded during the current socket read. They are delivered as one batch when the read completes.
  private var messages: [Message] = []
  private var frames: AsyncStream<Frame>.Continuation?

  init(_ core: TransportCore, _ channel: any Channel, of source: String) {
    self.core = core
    self.channel = channel
    self.source = source
    timer = channel.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(core.limits.handshake)) { self.close() }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    peer?.metrics.received(bytes: bytes.readableBytes)
    reader.add(bytes)
    while !isOver {
      do {
        guard let frame = try reader.nextFrame() else { return }
        take(frame, context)
      } catch FrameError.unknown {
        report(.unknown)
      } catch {
        report(.garbage, ["reason": "\(error)"])
        close()
      }
    }
  }

  private func take(_ frame: Frame, _ context: ChannelHandlerContext) {
    switch frame {
    case .hello(let hello) where peer == nil: answer(hello, context)
    case .message(let message) where peer != nil && purpose != .snapshot:
      if core.isAdmissible(message, from: peer?.id ?? .none, purpose) {
        if core.electionHold.admits(message.kind) { messages.append(message) }
      } else {
        report(.inadmissible, ["kind": "\(message.kind)", "from": "\(message.from)"])
      }
    case .status(let status) where peer != nil && purpose == .control:
      core.user?.receive(status, from: peer?.id ?? .none)
    case .offer, .chunk:
      // The buffer overflows only if the sender has too many unacknowledged chunks, which is a protocol error.
      if let frames, case .enqueued = frames.yield(frame) { return expectFrame() }
      fallthrough
    default:
      report(.unexpected)
      close()
    }
  }

  private func answer(_ hello: Hello, _ context: ChannelHandlerContext) {
    let certificate = try? context.pipeline.syncOperations.nioSSL_peerCertificate()
    if core.isSuperseded(by: hello, certificate) { core.configuration.superseded(hello.address) }
    let refusal = core.refusal(of: hello, certificate)
    var buffer = context.channel.allocator.buffer(capacity: 64)
    try? Frame.welcome(refusal).write(to: &buffer)
    context.writeAndFlush(wrapOutboundOut(buffer), promise: nil)
    if let refusal {
      report(
        .refused,
        ["reason": "\(refusal)", "cluster": "\(hello.cluster)", "sender": "\(hello.from)", "receiver": "\(hello.to)"])
      return close()
    }
    timer?.cancel()
    timer = nil
    reader.limit = FrameLimits.frame
    purpose = hello.purpose
    peer = core.accepted(self, from: hello.from)
    core.madeContact()
    if purpose == .snapshot { receiveSnapshot() }
    if let peer, let address = hello.address, address != peer.address { core.configuration.moved(peer.id, address) }
  }

  private func receiveSnapshot() {
    guard let peer else { return }
    let (stream, continuation) = AsyncStream.makeStream(of: Frame.self, bufferingPolicy: .bufferingOldest(16))
    frames = continuation
    expectFrame()
    core.receiveSnapshot(stream, from: peer, channel)
  }

  private func expectFrame() {
    timer?.cancel()
    timer = channel.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(core.limits.snapshotStall)) { self.close() }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    if !messages.isEmpty, !isOver {
      let batch = messages
      messages = []
      peer?.metrics.received(batch.count)
      core.user?.receive(batch)
    }
    context.fireChannelReadComplete()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if (error as? IOError)?.isSilence == true { end = .silence }
    if peer == nil, let error = error as? NIOSSLError, case .handshakeFailed = error {
      report(.refused, ["reason": "\(error)"])
    }
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    close(end)
    context.fireChannelInactive()
  }

  /// Closes the connection. `end` tells the `LossDetector` why; the default is that this side closed it.
  func close(_ end: LossDetector.End = .here) {
    if isOver { return }
    isOver = true
    timer?.cancel()
    timer = nil
    frames?.finish()
    channel.close(promise: nil)
    core.ended(self, end)
    peer = nil
  }

  private func report(_ kind: Incidents.Kind, _ details: @autoclosure () -> Logger.Metadata = [:]) {
    core.incidents.report(kind, fields.merging(details()) { $1 })
  }

  private var fields: Logger.Metadata {
    var fields: Logger.Metadata = ["address": "\(channel.remoteAddress?.description ?? "")"]
    if let peer { fields["peer"] = "\(peer.id)" }
    return fields
  }
}
