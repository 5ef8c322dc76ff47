import ClusterModel
import Glibc
import Sockets

/// Holds a placeholder socket on each published port, so that no other program binds the port and gets no traffic.
///
/// The sockets are bound to an interface that does not exist, so they receive nothing. While no rule routes a port to a
/// task, the kernel therefore still refuses connections to that port.
struct PortReservations {
  /// The uid that owns the sockets. No account has this uid, so only other reservations can share a port through
  /// `SO_REUSEPORT`. That happens with two daemons, or with two versions of a service on different host addresses.
  static let owner: uid_t = 65535

  private var sockets: [PublishedPort: Socket] = [:]
  /// The ports that are wanted but not reserved, with the reason.
  private(set) var failures: [PublishedPort: SystemError] = [:]

  /// Reserves these ports, except those that are in use, and releases all others.
  mutating func reserve(_ ports: [PublishedPort]) {
    let wanted = Set(
      ports.map { PublishedPort(hostIP: $0.hostIP, hostPort: $0.hostPort, containerPort: 0, transport: $0.transport) })
    sockets = sockets.filter { wanted.contains($0.key) }
    failures = [:]
    if wanted.count == sockets.count { return }
    let capacity = Self.capacity
    for port in wanted where sockets[port] == nil {
      do throws(SystemError) {
        guard sockets.count < capacity else { throw SystemError(EMFILE) }
        sockets[port] = try Self.socket(on: port)
      } catch { failures[port] = error }
    }
  }

  /// The maximum number of reservations: three quarters of the open-file limit. The rest is left for the daemon.
  private static var capacity: Int {
    var limit = rlimit()
    getrlimit(Int32(RLIMIT_NOFILE.rawValue), &limit)
    return Int(clamping: limit.rlim_cur / 4 * 3)
  }

  private static func socket(on port: PublishedPort) throws(SystemError) -> Socket {
    let socket = try Socket(AF_INET, port.transport == .tcp ? .stream : .datagram)
    guard fchown(socket.descriptor, owner, gid_t.max) == 0 else { throw SystemError() }
    var interface = Int32.max
    guard setsockopt(socket.descriptor, SOL_SOCKET, SO_BINDTOIFINDEX, &interface, 4) == 0 else { throw SystemError() }
    socket.set(SO_REUSEPORT, to: Int32(1))
    // Bind even if the machine does not have the address now, because a floating address may arrive later.
    socket.set(IP_FREEBIND, level: Int32(IPPROTO_IP), to: Int32(1))
    // Bind despite lingering connections on a port that Warren itself has just released. This is for TCP only: on a UDP
    // socket the option would let any program bind the port.
    if port.transport == .tcp { socket.set(SO_REUSEADDR, to: Int32(1)) }
    try socket.bind(to: RawAddress(IPv4Address(port.hostIP) ?? IPv4Address(rawValue: 0), port: port.hostPort))
    if port.transport == .tcp { try socket.listen() }
    return socket
  }
}
