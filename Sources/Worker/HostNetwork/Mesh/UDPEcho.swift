import ClusterModel
import Glibc
import Sockets

/// Tests that UDP reaches a new port before the mesh moves there. WireGuard cannot do this, as it has only one port.
///
/// A reply is the same size as its request and is never echoed, so the echo can neither amplify traffic nor loop.
struct UDPEcho {
  static let pollInterval = Duration.milliseconds(20)
  private static let question = Array("warren?".utf8)
  private static let answer = Array("warren!".utf8)

  private let socket: Socket

  /// Binds the port for IPv4 and IPv6, until the value is released.
  init(port: UInt16) throws(SystemError) {
    if let both = try? Socket(AF_INET6, .datagram), let any = RawAddress(HostPort(host: "::", port: Int(port))) {
      socket = both
      socket.set(IPV6_V6ONLY, level: Int32(IPPROTO_IPV6), to: Int32(0))
      try socket.bind(to: any)
    } else {
      socket = try Socket(AF_INET, .datagram)
      try socket.bind(to: RawAddress(IPv4Address(rawValue: 0), port: port))
    }
    socket.setNonblocking()
  }

  /// Echoes the requests that have arrived.
  func answerPending() {
    for _ in 0..<256 {
      guard let (bytes, sender) = try? socket.receive(atMost: 16) else { return }
      if bytes == Self.question { socket.send(Self.answer, to: sender) }
    }
  }

  /// Whether one of the endpoints answers within about two seconds.
  static func answers(at endpoints: [HostPort]) async -> Bool {
    let targets = endpoints.compactMap(RawAddress.init).compactMap { address in
      (try? Socket(address.family, .datagram)).map { (address: address, socket: $0) }
    }
    for target in targets { target.socket.setNonblocking() }
    for round in 0..<100 {
      for (address, socket) in targets {
        if (try? socket.receive(atMost: 16).bytes) == answer { return true }
        if round.isMultiple(of: 10) { socket.send(question, to: address) }
      }
      do { try await Task.sleep(for: pollInterval) } catch { return false }
    }
    return false
  }
}
