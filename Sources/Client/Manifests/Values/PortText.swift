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
