package import ClusterModel

/// Shortens a long list of published ports for display.
package enum PortRanges {
  /// The ports as ranges, such as `*:10000-20000->10000-20000/udp`; nil if the list is short enough to show in full.
  package static func summary(of ports: [PublishedPort]) -> String? {
    if ports.count <= 32 { return nil }
    var ranges: [[PublishedPort]] = []
    for port in ports {
      var previous = port
      previous.containerPort &-= 1
      if port.hostPort != 0 { previous.hostPort -= 1 }
      if ranges.last?.last == previous { ranges[ranges.count - 1].append(port) } else { ranges.append([port]) }
    }
    return ranges.map { text(from: $0[0], to: $0[$0.count - 1]) }.joined(separator: ", ")
  }

  /// Lists each port separately, without merging ranges, such as `*:80->8080/tcp, *:81->8081/tcp`.
  static func list(of ports: [PublishedPort]) -> String { ports.map { text(from: $0, to: $0) }.joined(separator: ", ") }

  private static func text(from first: PublishedPort, to last: PublishedPort) -> String {
    func span(_ number: (PublishedPort) -> UInt16) -> String {
      number(first) == number(last) ? "\(number(first))" : "\(number(first))-\(number(last))"
    }
    let address = first.isMesh ? "*" : first.hostIP.contains(":") ? "[\(first.hostIP)]" : first.hostIP
    return "\(address)\(address.isEmpty ? "" : ":")\(span(\.hostPort))->\(span(\.containerPort))/\(first.transport)"
  }
}
