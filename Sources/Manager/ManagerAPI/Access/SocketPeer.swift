import Foundation
import GRPCCore
import NIOConcurrencyHelpers
import NIOCore
import NIOHPACK
import NIOHTTP2

/// The process at the other end of the unix socket, as the kernel names it (`SO_PEERCRED` in unix(7)).
struct SocketPeer: Sendable, Equatable {
  /// Spares a program that makes many calls the lookup of its user for each one.
  struct Users: Sendable {
    /// Short, because another process may get the same pid later.
    private static let lifetime = Duration.seconds(1)
    private let last = NIOLockedValueBox<(peer: SocketPeer, name: String, at: ContinuousClock.Instant)?>(nil)

    func name(of peer: SocketPeer, now: ContinuousClock.Instant) -> String {
      if let last = last.withLockedValue({ $0 }), last.peer == peer, now - last.at < Self.lifetime { return last.name }
      let name = peer.user
      last.withLockedValue { $0 = (peer, name, now) }
      return name
    }
  }

  private static let header = "warren-socket-peer"

  private let pid: Int32
  private let uid: UInt32

  /// Adds the peer to each stream as a header, replacing any such header from the client. A header is needed because
  /// interceptors cannot see connections.
  private final class HeaderWriter: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame.FramePayload
    typealias InboundOut = HTTP2Frame.FramePayload

    private let peer: SocketPeer

    init(_ peer: SocketPeer) { self.peer = peer }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      guard case .headers(var frame) = unwrapInboundIn(data) else { return context.fireChannelRead(data) }
      frame.headers.replaceOrAdd(name: SocketPeer.header, value: "\(peer.pid) \(peer.uid)")
      context.fireChannelRead(wrapInboundOut(.headers(frame)))
    }
  }

  static func announce(on stream: any Channel) -> EventLoopFuture<Void> {
    guard let socket = stream.parent as? any SocketOptionProvider else {
      return stream.eventLoop.makeSucceededVoidFuture()
    }
    let credentials: EventLoopFuture<(pid: Int32, uid: UInt32, gid: UInt32)> = socket.unsafeGetSocketOption(
      level: .socket, name: NIOBSDSocket.Option(rawValue: SO_PEERCRED))
    return credentials.flatMapThrowing {
      let writer = HeaderWriter(SocketPeer(pid: $0.pid, uid: $0.uid))
      try stream.pipeline.syncOperations.addHandler(writer, position: .first)
    }
  }

  private init(pid: Int32, uid: UInt32) {
    self.pid = pid
    self.uid = uid
  }

  /// Reads the header that `HeaderWriter` adds. Use this only for calls over the unix socket, because network callers
  /// could forge the header.
  init?(_ metadata: Metadata) {
    let parts = metadata[stringValues: Self.header].first { _ in true }?.split(separator: " ") ?? []
    guard parts.count == 2, let pid = Int32(parts[0]), let uid = UInt32(parts[1]) else { return nil }
    self.init(pid: pid, uid: uid)
  }

  /// The peer's user name. For root, this is the user who ran sudo. Root can forge that name, as it can forge anything
  /// on this machine.
  private var user: String {
    if uid == 0, pid > 0, let environment = FileManager.default.contents(atPath: "/proc/\(pid)/environ") {
      let prefix = Array("SUDO_USER=".utf8)
      if let variable = [UInt8](environment).split(separator: 0).first(where: { $0.starts(with: prefix) }) {
        return Self.printable(String(decoding: variable.dropFirst(prefix.count), as: UTF8.self))
      }
    }
    var entry = passwd()
    var found: UnsafeMutablePointer<passwd>?
    return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 4096) { buffer in
      guard let start = buffer.baseAddress, getpwuid_r(uid, &entry, start, buffer.count, &found) == 0, found != nil
      else { return "\(uid)" }
      return Self.printable(String(cString: entry.pw_name))
    }
  }

  /// Restricts a user name to safe ASCII characters, because it goes into a header when the call is forwarded.
  private static func printable(_ name: some StringProtocol) -> String {
    String(name.prefix(64).map { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) ? $0 : "_" })
  }
}
