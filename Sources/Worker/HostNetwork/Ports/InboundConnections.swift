/// Tells whether clients are connected to a container. Formats: proc_net(5), and proc_net_tcp in the kernel's
/// documentation.
package enum InboundConnections {
  /// The states TCP_ESTABLISHED, TCP_SYN_RECV and TCP_CLOSE_WAIT, in which a client may still wait for an answer.
  private static let openStates: Set<Substring> = ["01", "03", "08"]

  /// Whether a listening TCP port in the network namespace of `pid` has an open connection. True if that is unknown.
  package static func exist(inNamespaceOf pid: Int) -> Bool {
    exist { KernelFile.text("/proc/\(pid)/net/\($0)") }
  }

  /// - Parameter read: returns the text of a file in `/proc/PID/net`.
  static func exist(reading read: (String) -> String) -> Bool {
    guard let count = establishedCount(in: read("snmp")) else { return true }
    // Ask the counter first, because the kernel scans the sockets of all namespaces to list those of one.
    if count == 0 { return false }
    let tables = read("tcp") + read("tcp6")
    let listened = Set(ListeningSocket.parse(tables, transport: .tcp).map(\.port))
    return tables.split(separator: "\n").contains { line in
      let fields = line.split(separator: " ")
      guard fields.count > 3, openStates.contains(fields[3]) else { return false }
      return UInt16(fields[1].suffix(4), radix: 16).map(listened.contains) == true
    }
  }

  /// The counter `CurrEstab`, which covers IPv4 and IPv6. A row of names precedes the row of values.
  private static func establishedCount(in snmp: String) -> Int? {
    let rows = snmp.split(separator: "\n").filter { $0.hasPrefix("Tcp:") }.map { $0.split(separator: " ") }
    guard rows.count == 2 else { return nil }
    return zip(rows[0], rows[1]).first { $0.0 == "CurrEstab" }.flatMap { Int($0.1) }
  }
}
