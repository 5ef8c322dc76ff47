import ClusterModel

/// An item of `ports`: `[[IP:]HOST:]CONTAINER[/udp]` with ranges, or a mapping.
struct ComposePort {
  private let value: DocumentValue
  private var (address, host, container, transport) = ("", "", "", "tcp")
  private var isMesh: Bool?

  init(_ value: DocumentValue) throws {
    self.value = value
    guard value.isMapping else {
      let halves = try value.text().fields(separator: "/", maxSplits: 1)
      var parts = halves[0].fields(separator: ":").map(String.init)
      container = parts.removeLast()
      host = parts.popLast() ?? ""
      address = parts.joined(separator: ":")
      if halves.count > 1, !halves[1].isEmpty { transport = String(halves[1]) }
      return
    }
    for field in try value.fields() {
      switch field.key {
      case "target": container = try field.value.text()
      case "published": host = try field.value.text()
      case "host_ip": address = try field.value.text()
      case "protocol": transport = try field.value.text()
      case "mode": isMesh = try field.value.choice([("host", false), ("ingress", true)])
      case "name", "app_protocol": break
      default:
        throw DocumentError.unknown(
          field, ["target", "published", "host_ip", "protocol", "mode", "name", "app_protocol"])
      }
    }
    if container.isEmpty { throw value.error("a port has no target; give the container's port with target: PORT") }
  }

  /// - Parameter defaultAddress: the host address to use if the port names none.
  func ports(
    in network: TaskSpec.NetworkMode, defaultAddress: String, _ reading: ComposeReading
  ) throws -> [PublishedPort] {
    let address = address.isEmpty ? defaultAddress : address.filter { $0 != "[" && $0 != "]" }
    let isWildcard = ["", "0.0.0.0", "::"].contains(address)
    if transport.lowercased() == "sctp" {
      try reading.leaveOut(value, "only TCP and UDP ports are published; use network_mode: host")
      return []
    }
    var ports = try pairs(reading).map { host, container in
      do {
        return try PortText.parse("\(address.isEmpty ? "" : "[\(address)]:")\(host):\(container)/\(transport)")
      } catch {
        throw value.error("\(error)")
      }
    }
    if network != .bridge {
      let kept = ports.filter { network == .host && $0.hostPort == $0.containerPort }
      if kept.count < ports.count { reading.note(value, "has no effect with this network_mode") }
      return kept
    }
    // A stack's ports default to the routing mesh, as in Swarm. `warren apply` publishes on the task's node.
    for index in ports.indices { ports[index].isMesh = isWildcard && isMesh ?? reading.isStack }
    return ports
  }

  private func pairs(_ reading: ComposeReading) throws -> [(String, String)] {
    let pairs: [(host: String, container: String)]
    do { pairs = try PortText.pairs(host: host, container: container) } catch { throw value.error("\(error)") }
    if pairs.count > TaskSpec.mostPorts {
      try reading.leaveOut(value, "a service publishes at most \(TaskSpec.mostPorts) ports; use network_mode: host")
      return []
    }
    if let only = pairs.first, pairs.count == 1, let hosts = PortText.range(host), hosts.count > 1 {
      reading.note(value, "publishes \(only.host), the first port of the range")
    }
    return pairs
  }
}
