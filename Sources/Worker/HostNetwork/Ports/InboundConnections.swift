/// Tells whether a container may be serving a client. Format: proc_net_tcp in the kernel's documentation.
///
/// It recognises the sockets that cannot have a client. Any other socket counts as having one.
package enum InboundConnections {
  /// The states TCP_TIME_WAIT and TCP_LISTEN.
  private static let idleStates: Set<Substring> = ["06", "0A"]

  /// Whether a request may be in flight in the network namespace of `pid`. True if that is unknown.
  package static func mayExist(inNamespaceOf pid: Int) -> Bool {
    mayExist { KernelFile.socketTable("/proc/\(pid)/net/\($0)") }
  }

  /// - Parameter read: returns the text of a file in `/proc/PID/net`.
  static func mayExist(reading read: (String) -> String) -> Bool {
    // A UDP server's socket does not show its clients. One on loopback, such as the DNS resolver's, has none outside.
    let servers = ListeningSocket.parse(read("udp") + read("udp6"), transport: .udp)
    if servers.contains(where: { !$0.address.hasPrefix("127.") }) { return true }
    let table = read("tcp") + read("tcp6")
    let listened = Set(ListeningSocket.parse(table, transport: .tcp).map(\.port))
    // A connection whose local port has no listener is one that the container opened.
    let isAnyAccepted = table.split(separator: "\n").contains { line in
      let fields = line.split(separator: " ")
      guard fields.count > 3, !idleStates.contains(fields[3]) else { return false }
      return UInt16(fields[1].suffix(4), radix: 16).map(listened.contains) == true
    }
    return isAnyAccepted || table.isEmpty
  }
}
