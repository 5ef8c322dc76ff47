/// A published port that the node's relay serves on IPv6. It is one line of the file that the daemon writes for the
/// relay.
package struct RelayedPort: Hashable, Sendable, CustomStringConvertible {
  /// The IPv6 address to listen on; `::` means every address.
  package let address: String
  package let port: UInt16
  package let isUDP: Bool
  /// Whether the relay sends a PROXY header, from which the task learns the client's address.
  package let sendsHeader: Bool
  /// Whether only private clients are relayed.
  package let isPrivate: Bool

  /// Returns nil for a port that serves only IPv4.
  /// - Parameter task: the task behind the port; nil if it runs on another node.
  package init?(_ published: PublishedPort, of task: ClusterTask?, on node: NodeID? = nil) {
    guard published.servesIPv6 else { return nil }
    address = published.isIPv6Only ? published.hostIP : "::"
    port = published.hostPort
    isUDP = published.transport == .udp
    isPrivate = !published.answersPublicClients(on: node)
    sendsHeader =
      task?.isIngressProxy == true && !isUDP && [80, 443].contains(published.containerPort)
      && task?.spec.container.args.contains { $0.contains(IngressProxy.relaySource) } == true
  }

  package init?(line: some StringProtocol) {
    let words = line.split(separator: " ")
    guard words.count >= 3, let port = UInt16(words[1]) else { return nil }
    address = String(words[0])
    self.port = port
    isUDP = words[2] == "udp"
    sendsHeader = words[2] == "proxy"
    isPrivate = words.count > 3
  }

  package var description: String {
    "\(address) \(port) \(isUDP ? "udp" : sendsHeader ? "proxy" : "tcp")\(isPrivate ? " private" : "")"
  }
}
