import Logging
import NIOCore
import NIOSSL
import NIOTLS
import Raft

/// A connection that this member opens. It performs the TLS and `Hello` handshakes, then carries frames. Used on its
/// event loop only.
final class OutgoingConnection: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  enum Ending {
    /// The handshake was not completed. `answered` is true if the member replied with a refusal.
    case failed(answered: Bool)
    case abandoned
    case ended(LossDetector.End)
  }

  struct Callbacks {
    /// Called when the peer has accepted the `Hello`.
    var up: () -> Void = {}
    var frame: (Frame) -> Void = { _ in }
    var writable: () -> Void = {}
    /// Called when the peer says that the cluster was recovered without this member.
    var superseded: () -> Void = {}
    /// Called exactly once, after all other callbacks.
    var ended: (Ending) -> Void = { _ in }
  }

  private let hello: Hello
  private let security: TransportSecurity
  private let incidents: Incidents
  /// Whether to accept any manager's certificate, rather than only the certificate of `hello.to`. This is true when the
  /// connection only serves to tell a former member that the cluster was recovered without it.
  private let toAnyManager: Bool
  private var callbacks: Callbacks?
  private var reader = FrameSplitter(limit: FrameLimits.hello)
  private var timer: Scheduled<Void>?
  private var isUp = false
  /// Whether the peer's certificate belongs to a manager other than `hello.to`. The `Hello` is still sent, but only to
  /// learn from the reply whether the cluster was recovered without this member.
  private var isAnotherManager = false
  private var isOver = false
  private var end = LossDetector.End.byPeer
  private(set) var channel: (any Channel)?

  init(
    _ hello: Hello, _ security: TransportSecurity, _ incidents: Incidents, toAnyManager: Bool = false, limit: Duration,
    loop: any EventLoop,
    _ callbacks: Callbacks
  ) {
    self.toAnyManager = toAnyManager
    self.hello = hello
    self.security = security
    self.incidents = incidents
    self.callbacks = callbacks
    timer = loop.assumeIsolated().scheduleTask(in: TimeAmount(limit)) { self.fail() }
  }

  /// Takes over the established TCP connection, and starts the handshake on it.
  func adopt(_ channel: any Channel, _ context: NIOSSLContext?) {
    if isOver { return channel.close(promise: nil) }
    self.channel = channel
    do {
      let pipeline = channel.pipeline.syncOperations
      if let context { try pipeline.addHandler(NIOSSLClientHandler(context: context, serverHostname: nil)) }
      try pipeline.addHandler(self)
    } catch { fail() }
  }

  /// Ends the attempt as failed, with no answer from the member.
  func fail() { finish(.failed(answered: false)) }

  /// Cancels the connection attempt. Unlike a failure, this does not count as evidence that the peer is down.
  func abandon() { finish(.abandoned) }

  /// Closes the connection from this side.
  func close(_ end: LossDetector.End = .here) { finish(isUp ? .ended(end) : .failed(answered: false)) }

  func handlerAdded(context: ChannelHandlerContext) {
    if case .plaintextForTestsOnLoopback = security { greet(context) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted? = event as? TLSUserEvent {
      guard case .mutualTLS(let certificates) = security,
        let certificate = try? context.pipeline.syncOperations.nioSSL_peerCertificate(),
        certificates.member(certificate) == hello.to || certificates.isManager(certificate)
      else {
        incidents.report(.refused, ["peer": "\(hello.to)", "reason": "its certificate is not this member's"])
        return finish(.failed(answered: false))
      }
      isAnotherManager = !toAnyManager && certificates.member(certificate) != hello.to
      greet(context)
    }
    context.fireUserInboundEventTriggered(event)
  }

  private func greet(_ context: ChannelHandlerContext) {
    var buffer = context.channel.allocator.buffer(capacity: 128)
    guard (try? Frame.hello(hello).write(to: &buffer)) != nil else { return fail() }
    context.writeAndFlush(wrapOutboundOut(buffer), promise: nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    reader.add(unwrapInboundIn(data))
    while !isOver {
      do {
        guard let frame = try reader.nextFrame() else { return }
        take(frame)
      } catch FrameError.unknown {
        incidents.report(.unknown, ["peer": "\(hello.to)"])
      } catch {
        incidents.report(.garbage, ["peer": "\(hello.to)", "reason": "\(error)"])
        close()
      }
    }
  }

  private func take(_ frame: Frame) {
    if isUp {
      callbacks?.frame(frame)
    } else if isAnotherManager, frame != .welcome(.superseded) {
      incidents.report(.refused, ["peer": "\(hello.to)", "reason": "its certificate is not this member's"])
      fail()
    } else if case .welcome(let refusal) = frame {
      if let refusal {
        // A former member (`toAnyManager`) is expected to refuse the connection, so do not report that refusal.
        if !toAnyManager {
          incidents.report(
            .refusedByPeer, ["peer": "\(hello.to)", "reason": "\(refusal)", "purpose": "\(hello.purpose)"])
        }
        if refusal == .superseded { callbacks?.superseded() }
        return finish(.failed(answered: true))
      }
      timer?.cancel()
      timer = nil
      isUp = true
      reader.limit = FrameLimits.frame
      callbacks?.up()
    } else {
      incidents.report(.unexpected, ["peer": "\(hello.to)"])
      fail()
    }
  }

  /// Restarts the read timeout: the connection is closed unless this method is called again within `limit`.
  func expectFrame(within limit: Duration) {
    timer?.cancel()
    timer = channel?.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limit)) { self.close(.silence) }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    if isUp, context.channel.isWritable { callbacks?.writable() }
    context.fireChannelWritabilityChanged()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if (error as? IOError)?.isSilence == true { end = .silence }
    if !isUp, let error = error as? NIOSSLError, case .handshakeFailed = error {
      incidents.report(.refused, ["peer": "\(hello.to)", "reason": "\(error)"])
    }
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    close(end)
    context.fireChannelInactive()
  }

  private func finish(_ ending: Ending) {
    if isOver { return }
    isOver = true
    timer?.cancel()
    timer = nil
    channel?.close(promise: nil)
    let callbacks = callbacks
    self.callbacks = nil
    callbacks?.ended(ending)
  }
}
