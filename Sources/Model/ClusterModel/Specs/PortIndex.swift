/// An index of published ports by host port, so that checking two large port ranges for conflicts takes linear time.
package struct PortIndex: Sendable {
  private var ports: [UInt16: [PublishedPort]] = [:]

  package init(_ ports: [PublishedPort] = []) {
    for port in ports { insert(port) }
  }

  package mutating func insert(_ port: PublishedPort) {
    // A port that is not assigned yet conflicts with nothing.
    if port.hostPort != 0 { ports[port.hostPort, default: []].append(port) }
  }

  /// The first port in the index that cannot be published on the same node as `port`.
  package func conflict(with port: PublishedPort) -> PublishedPort? {
    ports[port.hostPort]?.first(where: port.conflicts)
  }
}
