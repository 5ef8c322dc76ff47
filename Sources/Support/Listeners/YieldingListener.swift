package import ClusterModel
import Glibc
package import NIOCore
import NIOPosix
import Synchronization

/// Lets a server give up its default port to a task that publishes that port, without ending any connection. The server
/// itself listens only on a fallback port (the "second" port). This type listens on the default ("first") port, which
/// it can close and reopen, and passes each accepted connection to the server.
package final class YieldingListener: Sendable {
  private enum FirstPort {
    case closed
    /// The port is open, but the server has not started. Connections wait in the kernel's backlog.
    case bound(TCPListener)
    case serving(EventLoopFuture<any Channel>)
  }

  private struct State {
    var first = FirstPort.closed
    var server: (any Channel)?
  }

  package let port: OwnPort
  /// The listener on the server's fallback port. The server takes ownership of this listener and closes it.
  package let second: TCPListener
  private let host: String
  private let purpose: TCPListener.Purpose
  private let state = Mutex(State())

  /// Listens on the fallback port only. `open` adds the default port.
  package init(_ port: OwnPort, host: String, for purpose: TCPListener.Purpose) throws(WarrenError) {
    self.port = port
    self.host = host
    self.purpose = purpose
    second = try TCPListener(host: host, port: Int(port.secondPort), for: purpose)
  }

  package var isOpen: Bool { if case .closed = state.withLock({ $0.first }) { false } else { true } }

  /// The address as `HOST:PORT`: the default port while it is open, otherwise the fallback port.
  package var name: String { isOpen ? "\(host.isEmpty ? "*" : host):\(port.port)" : second.name }

  /// - Parameter server: the channel that listens on `second`. When it closes, the default port is closed too.
  package func serve(through server: any Channel) {
    // Wait for the event loop's next turn, when the server's pipeline is complete.
    server.eventLoop.execute {
      self.state.withLock { state in
        state.server = server
        Self.accept(&state)
      }
      server.closeFuture.whenComplete { _ in _ = self.beginClosing() }
    }
  }

  /// Listens on the default port. Does nothing if the port is already open.
  /// - Throws: `failedPrecondition` if another program listens there.
  package func open() throws {
    try state.withLock { state in
      guard case .closed = state.first else { return }
      state.first = .bound(try TCPListener(host: host, port: Int(port.port), for: purpose))
      Self.accept(&state)
    }
  }

  /// Closes the default port, and returns once the port is free.
  package func close() async { try? await beginClosing()?.get() }

  private func beginClosing() -> EventLoopFuture<Void>? {
    switch state.withLock({ exchange(&$0.first, with: .closed) }) {
    case .closed: return nil
    case .serving(let channel): return channel.flatMap { $0.close() }
    case .bound(let listener):
      Glibc.close(listener.descriptor)
      return nil
    }
  }

  private static func accept(_ state: inout State) {
    guard case .bound(let listener) = state.first, let server = state.server else { return }
    let bootstrap = ServerBootstrap(group: server.eventLoop).serverChannelInitializer { channel in
      channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandlers(AcceptBackoffHandler(), HandOver(to: server))
      }
    }
    state.first = .serving(bootstrap.withBoundSocket(listener.descriptor))
  }

  /// Passes accepted connections to the server's pipeline, which treats them as its own.
  private final class HandOver: ChannelInboundHandler {
    typealias InboundIn = any Channel

    private let server: any Channel

    init(to server: any Channel) { self.server = server }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      guard server.isActive else { return unwrapInboundIn(data).close(promise: nil) }
      server.pipeline.syncOperations.fireChannelRead(data)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
      server.pipeline.syncOperations.fireChannelReadComplete()
    }
  }
}
