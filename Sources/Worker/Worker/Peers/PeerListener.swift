import ClusterModel
import Foundation
import HostNetwork
import Sockets

/// Accepts TCP connections on a thread of its own.
enum PeerListener {
  struct Arrival: Sendable {
    var socket: Socket
    var source: IPv4Address
  }

  /// Returns the accepted connections. The socket listens until the stream's reader is cancelled.
  static func arrivals(at address: RawAddress) throws -> AsyncStream<Arrival> {
    let listener = try Socket(AF_INET, .stream)
    if fchown(listener.descriptor, PeerPort.owner, gid_t.max) == 0 { listener.set(SO_REUSEPORT, to: Int32(1)) }
    listener.set(SO_REUSEADDR, to: Int32(1))
    // After a boot, the listener starts from the journal before the node has its mesh address. IP_FREEBIND allows
    // binding to that address anyway.
    listener.set(IP_FREEBIND, level: Int32(IPPROTO_IP), to: Int32(1))
    try listener.bind(to: address)
    try listener.listen()
    let (arrivals, sink) = AsyncStream.makeStream(of: Arrival.self, bufferingPolicy: .bufferingOldest(128))
    sink.onTermination = { _ in listener.shutDown() }
    Thread.detachNewThread {
      while true {
        do throws(SystemError) {
          let socket = try listener.accept()
          _ = fcntl(socket.descriptor, F_SETFD, FD_CLOEXEC)
          if let source = source(of: socket) { sink.yield(Arrival(socket: socket, source: source)) }
        } catch {
          if error.code != EINTR, error.code != ECONNABORTED { return sink.finish() }
        }
      }
    }
    return arrivals
  }

  private static func source(of socket: Socket) -> IPv4Address? {
    var address = sockaddr()
    var size = socklen_t(MemoryLayout<sockaddr>.size)
    guard getpeername(socket.descriptor, &address, &size) == 0 else { return nil }
    return RawAddress(bytes: withUnsafeBytes(of: address) { Array($0) }).endpoint.flatMap { IPv4Address($0.host) }
  }
}
