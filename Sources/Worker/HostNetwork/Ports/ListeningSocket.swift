import ClusterModel

/// A listening socket from `/proc/net/{tcp,tcp6,udp,udp6}` (proc_net_tcp in the kernel's documentation).
struct ListeningSocket: Hashable {
  /// The address as text; empty for the wildcard of IPv4 or IPv6. An IPv6 wildcard accepts IPv4 too by default.
  var address: String
  var port: UInt16
  var transport: PublishedPort.TransportProtocol
  var inode: UInt64
  /// Whether this is a placeholder socket that a Warren daemon holds to reserve a port (`PortReservations`).
  var isReservation = false

  /// - Parameter table: the text of a file such as `/proc/net/tcp`. Malformed lines are skipped.
  static func parse(_ table: String, transport: PublishedPort.TransportProtocol) -> [ListeningSocket] {
    table.split(separator: "\n").dropFirst().compactMap { line in
      let fields = line.split(separator: " ")
      guard fields.count > 9, let inode = UInt64(fields[9]) else { return nil }
      // 0A is TCP_LISTEN; an unconnected UDP socket is in state 07.
      guard fields[3] == (transport == .tcp ? "0A" : "07") else { return nil }
      let local = fields[1].split(separator: ":")
      guard local.count == 2, let port = UInt16(local[1], radix: 16) else { return nil }
      return ListeningSocket(
        address: address(local[0]), port: port, transport: transport, inode: inode,
        isReservation: UInt32(fields[7]) == PortReservations.owner)
    }
  }

  func blocks(_ wanted: PublishedPort) -> Bool {
    PublishedPort(hostIP: address, hostPort: port, containerPort: 0, transport: transport).conflicts(with: wanted)
  }

  /// IPv4 addresses are printed as one little-endian number.
  private static func address(_ text: Substring) -> String {
    guard text.count == 8, let number = UInt32(text, radix: 16), number != 0 else {
      return text.count == 8 || text.allSatisfy { $0 == "0" } ? "" : "v6:\(text)"
    }
    return IPv4Address(rawValue: number.byteSwapped).description
  }
}
