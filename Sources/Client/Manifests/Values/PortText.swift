package import ClusterModel

/// Parses `--publish [[IP:]HOST:]CONTAINER[/tcp|/udp][,mode=mesh|host]`. An IPv6 address goes in brackets. If the host
/// port is omitted or 0, a manager assigns a port.
package enum PortText {
  package static func parse(_ text: String) throws -> PublishedPort {
    let parts = text.fields(separator: ",")
    var port = try parseMapping(String(parts[0]))
    for option in parts.dropFirst() {
      // `ingress` is Swarm's name for the mode `mesh`.
      guard let isMesh = ["mode=mesh": true, "mode=ingress": true, "mode=host": false][option] else {
        throw ValueError(
          "unknown option '\(option)' in '\(text)'; use mode=mesh for every node, or mode=host for the task's node")
      }
      port.isMesh = isMesh
    }
    return port
  }

  /// Parses Docker's `--publish`, whose ports may be ranges and whose host port may be empty.
  package static func parseRanges(_ text: String) throws -> [PublishedPort] {
    guard let match = text.wholeMatch(of: /(?:(.*:)?([\d-]*):)?([\d-]+)(\/\w+)?/) else { return [try parse(text)] }
    return try pairs(host: String(match.2 ?? ""), container: String(match.3)).map {
      try parse("\(match.1 ?? "")\($0.host):\($0.container)\(match.4 ?? "")")
    }
  }

  /// Pairs each port of the host's range with the matching port of the container's range. A single port of the
  /// container gets the first port of the host's range.
  static func pairs(host: String, container: String) throws(ValueError) -> [(host: String, container: String)] {
    let isAssigned = host.isEmpty || host == "0"
    if !host.contains("-"), !container.contains("-") { return [(isAssigned ? "0" : host, container)] }
    guard let right = range(container), let left = isAssigned ? right : range(host),
      left.count == right.count || right.count == 1
    else {
      throw ValueError(
        "'\(host):\(container)' are not two ranges of as many ports; use for example 3000-3005:3000-3005")
    }
    return zip(left, right).map { (isAssigned ? "0" : String($0), String($1)) }
  }

  static func range(_ text: String) -> ClosedRange<UInt16>? {
    let ends = text.fields(separator: "-").map { UInt16($0) }
    guard ends.count <= 2, let first = ends.first ?? nil, let last = ends.last ?? nil, first <= last else { return nil }
    return first...last
  }

  private static func parseMapping(_ text: String) throws -> PublishedPort {
    let usage = "use [IP:]HOST:CONTAINER[/udp], for example 8080:80 or 127.0.0.1:5353:53/udp"
    let halves = text.fields(separator: "/", maxSplits: 1)
    guard let addresses = halves.first, !addresses.isEmpty else {
      throw ValueError("'\(text)' is not a published port; \(usage)")
    }
    let transport: PublishedPort.TransportProtocol
    switch halves.count > 1 ? halves[1].lowercased() : "tcp" {
    case "tcp": transport = .tcp
    case "udp": transport = .udp
    case let other: throw ValueError("unknown protocol '\(other)' in '\(text)'; only tcp and udp can be published")
    }
    let (address, ports) = try splitAddress(addresses, text: text, usage: usage)
    guard let last = ports.last, ports.count <= 2 else {
      throw ValueError("'\(text)' is not a published port; \(usage)")
    }
    let isAssigned = ports.count == 1 || ports[0] == "0"
    var port = PublishedPort(
      hostIP: address, hostPort: isAssigned ? 0 : try number(ports[0], of: text),
      containerPort: try number(last, of: text), transport: transport)
    port.isAssigned = isAssigned
    return port
  }

  private static func splitAddress(_ addresses: Substring, text: String, usage: String) throws -> (String, [Substring])
  {
    let address: String
    var ports = addresses.fields(separator: ":")
    if addresses.hasPrefix("[") {
      guard let close = addresses.firstIndex(of: "]"), addresses[close...].hasPrefix("]:") else {
        throw ValueError("'\(text)' opens a bracket without '[IPv6]:'; \(usage)")
      }
      address = String(addresses[addresses.index(after: addresses.startIndex)..<close])
      ports = addresses[addresses.index(close, offsetBy: 2)...].fields(separator: ":")
    } else {
      guard ports.count == 3 else { return ("", ports) }
      address = String(ports.removeFirst())
    }
    if IPAddressText.isValid(address) { return (address, ports) }
    throw ValueError("'\(address)' in '\(text)' is not an IP address; \(usage)")
  }

  private static func number(_ part: Substring, of text: String) throws -> UInt16 {
    guard let value = Int(part), part.allSatisfy(\.isNumber) else {
      throw ValueError("'\(part)' in '\(text)' is not a port number; ports are 1 to 65535, one at a time")
    }
    guard let port = UInt16(exactly: value), port > 0 else {
      throw ValueError("port \(value) in '\(text)' is out of range; ports are 1 to 65535")
    }
    return port
  }

  /// Formats a port for lists, as `127.0.0.1:8080->80/tcp`, or as `*:8080->80/tcp` for a mesh port.
  package static func format(_ port: PublishedPort) -> String {
    guard port.isMesh else { return mapping(port) }
    // A mesh port's address can only be a wildcard, which the star already shows.
    var bare = port
    bare.hostIP = ""
    return "*:" + mapping(bare)
  }

  /// Formats a port's mapping without its mode.
  static func mapping(_ port: PublishedPort) -> String {
    let host = port.hostIP.isEmpty ? "" : (port.hostIP.contains(":") ? "[\(port.hostIP)]:" : "\(port.hostIP):")
    return "\(host)\(port.hostPort)->\(port.containerPort)/\(port.transport == .udp ? "udp" : "tcp")"
  }
}
