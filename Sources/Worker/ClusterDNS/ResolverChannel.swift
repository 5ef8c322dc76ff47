import CLinux
package import ClusterModel
import FoundationEssentials
import Glibc
package import Sockets

/// The sockets on which one container's queries arrive. They are inside the container's network namespace, so the
/// socket shows which container is asking.
package struct ResolverSockets: Sendable {
  package let udp: Socket
  package let tcp: Socket

  init(udp: Socket, tcp: Socket) { (self.udp, self.tcp) = (udp, tcp) }

  /// Makes unbound sockets for queries to the container's own DNS servers.
  package init(unboundIn namespace: String) throws(SystemError) {
    self.init(udp: try Socket(AF_INET, .datagram, in: namespace), tcp: try Socket(AF_INET, .stream, in: namespace))
  }

  package init(in namespace: String) throws(SystemError) {
    try self.init(unboundIn: namespace)
    // The default buffer drops a burst after about 250 queries.
    udp.set(SO_RCVBUFFORCE, to: Int32(1 << 20))
    tcp.set(SO_REUSEADDR, to: Int32(1))
    for socket in [udp, tcp] {
      try socket.bind(to: RawAddress(ClusterResolver.address, port: ClusterResolver.port))
      socket.setNonblocking()
    }
    try tcp.listen()
  }
}

/// The connection between the daemon and the resolver. Each frame is a length followed by a JSON message.
package struct ResolverChannel: Sendable {
  /// A newer daemon sends `handOver` to an older resolver, and reads its `serve` and `handedOver` replies. So these
  /// three messages must never change.
  package enum Message: Sendable, Codable {
    /// - Parameter servers: the upstream DNS servers; if empty, those of `/etc/resolv.conf`.
    case configure(range: String, servers: [String])
    case services(updated: [String: ZoneService], removed: [String])
    /// Starts serving a container. The message carries the container's sockets.
    case serve(container: String, address: IPv4Address)
    case close(container: String)
    /// Carries two unbound sockets for querying a container's own DNS servers. Sent several times before `serve`.
    case forward(container: String, servers: [String])
    /// Asks the resolver to send all its sockets. The resolver then exits when this connection closes.
    case handOver
    case handedOver
    /// The number of queries since the previous `counts` message, by outcome.
    case counts([String: Int])
  }

  private static let maximumBytes: UInt32 = 64 << 20

  package let socket: Socket

  package init(_ socket: Socket) { self.socket = socket }

  package func send(_ message: Message, with sockets: ResolverSockets? = nil) throws {
    let body = Array(try JSONEncoder().encode(message))
    let length = UInt32(body.count).nativeBytes
    guard let sockets else { return try socket.send(length + body) }
    guard
      clinux_send_descriptors(
        socket.descriptor, length, length.count, [sockets.udp.descriptor, sockets.tcp.descriptor]) == length.count
    else { throw SystemError() }
    try socket.send(body)
  }

  /// - Returns: the next message and any sockets sent with it. The message is nil if its type is unknown.
  /// - Throws: when the connection has ended.
  package func receive() throws(SystemError) -> (message: Message?, sockets: ResolverSockets?) {
    var (length, descriptors): (UInt32, [Int32]) = (0, [-1, -1])
    var count = 0
    repeat {
      count = clinux_receive_descriptors(socket.descriptor, &length, 4, &descriptors)
    } while count < 0 && errno == EINTR
    let failure = count < 0 ? errno : ECONNRESET
    let received = descriptors.filter { $0 >= 0 }.map(Socket.init(adopting:))
    guard count == 4, length <= Self.maximumBytes else { throw SystemError(failure) }
    let body = Data(try socket.receive(exactly: Int(length)))
    return (
      try? JSONDecoder().decode(Message.self, from: body),
      received.count == 2 ? ResolverSockets(udp: received[0], tcp: received[1]) : nil
    )
  }
}
