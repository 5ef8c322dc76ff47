import ClusterModel

/// A service's networks and names.
extension ComposeService {
  private static let fixedAddresses = "a task gets its address from the cluster's range; use the service's name"

  mutating func setNetworkMode(_ value: DocumentValue) throws {
    switch try value.text() {
    case "host": spec.task.network = .host
    case "none": spec.task.network = .none
    case "bridge", "default", "": break
    case let text where text.hasPrefix("service:") || text.hasPrefix("container:"):
      spec.task.network = .none
      networkOwner = (String(text.drop { $0 != ":" }.dropFirst()), value.place)
    default: try reading.leaveOut(value, "name the network under networks")
    }
  }

  /// Reads `networks`. Call this after the network mode and the replicas are set.
  /// - Parameter value: nil when the service has no `networks`.
  mutating func setNetworks(_ value: DocumentValue?) throws {
    let entries = try value.map { try ComposeMerge.longForm(of: $0, "networks").entries() } ?? []
    var attachments = try entries.map(attachment)
    // A Swarm file selects a network mode by attaching to the network `host` or `none`.
    if attachments.count == 1, let mode = ["host": TaskSpec.NetworkMode.host, "none": .none][attachments[0].name] {
      spec.task.network = mode
      return
    }
    if attachments.isEmpty, spec.task.network == .bridge {
      attachments = [NetworkAttachment(name: try resources.name(of: .network, "default", at: place))]
    }
    let priorities = try entries.map { try $0.value.field("gw_priority")?.integer(Int.min...Int.max) ?? 0 }
    setHostAddress(attachments.map(\.name), priorities: entries.isEmpty ? [0] : priorities, value)
    for index in attachments.indices where attachments[index].name == "bridge" {
      attachments[index].name = ClusterNetwork.default.name
    }
    spec.task.networks =
      attachments == [NetworkAttachment(name: ClusterNetwork.default.name)] ? [] : attachments.keepingLast { $0.name }
  }

  /// Takes the default host address for published ports from one network. As in Docker, that is the non-internal
  /// network with the highest `gw_priority`, with ties broken by name.
  private mutating func setHostAddress(_ networks: [String], priorities: [Int], _ value: DocumentValue?) {
    gatewayOrder = zip(networks, priorities).sorted { ($1.1, $0.0) < ($0.1, $1.0) }.map(\.0)
    guard let gateway = gatewayOrder.first(where: { resources.networks[$0]?.isInternal != true }) ?? networks.min()
    else { return }
    hostAddress = resources.networks[gateway]?.hostAddress ?? ""
    let isAnyBound = networks.contains { resources.networks[$0]?.hostAddress.isEmpty == false }
    if hostAddress.isEmpty, isAnyBound, let value {
      reading.warn(value, "publishes through \(gateway), which has no host_binding_ipv4; give private ports an address")
    }
  }

  /// Reads `ipv4_address`. Returns nil if it is empty, or is reported as unsupported.
  private func fixedAddress(_ value: DocumentValue, in name: String) throws -> IPv4Address? {
    let text = try value.text()
    if text.isEmpty { return nil }
    guard let address = IPv4Address(text) else {
      throw value.error("'\(text)' is not an IPv4 address; use for example 172.20.0.5")
    }
    if let obstacle = obstacle(to: address, in: name) {
      try reading.leaveOut(value, obstacle)
      return nil
    }
    // The file does not say whether an external network is a macvlan. Docker's own networks are usually in 172.16/12.
    if resources.networks[name] == nil, !text.hasPrefix("172.") {
      reading.warn(value, "is reachable only from containers; an address of the LAN needs network_mode: host")
    }
    return address
  }

  private func obstacle(to address: IPv4Address, in name: String) -> String? {
    if isGlobal || replicas ?? 1 > 1 { return "several tasks cannot share it; run one replica, or use the name \(key)" }
    // An external network's subnet is not in the file, so the address cannot be checked.
    guard let network = resources.networks[name] else { return nil }
    guard network.isSupported else { return "an address of the LAN needs network_mode: host" }
    guard let subnet = network.subnets.first(where: { $0.contains(address) }) else {
      return "it is in no subnet of network \(name); add its subnet under ipam.config"
    }
    let isReserved = address == subnet.network || address == subnet[subnet.count - 1]
    return isReserved ? "it is the network or broadcast address of \(subnet); choose another" : nil
  }

  private func attachment(_ entry: DocumentValue.Entry) throws -> NetworkAttachment {
    var attachment = NetworkAttachment(name: try resources.name(of: .network, entry.key, at: entry.keyPlace))
    let addresses = ["ipv6_address", "link_local_ips", "mac_address"]
    // Ignore priorities here: a task has only one interface, no matter how many networks it joins.
    let moot = ["priority", "gw_priority"]
    for field in try entry.value.fields() {
      switch field.key {
      case "aliases": attachment.aliases = try field.value.texts().keepingLast { $0 }
      case "ipv4_address": attachment.address = try fixedAddress(field.value, in: attachment.name)
      case "driver_opts": reading.warn(field.value, "has no effect: a task has one interface, eth0; use sysctls")
      case "interface_name": reading.leaveOut(field, "a task has one interface, eth0")
      case let key where addresses.contains(key): reading.leaveOut(field, Self.fixedAddresses)
      case let key where moot.contains(key): break
      default:
        let keys = ["aliases", "ipv4_address", "driver_opts", "interface_name"]
        throw DocumentError.unknown(field, keys + addresses + moot)
      }
    }
    return attachment
  }

  /// Returns the additional names by which other services can reach this service.
  func aliases(among siblings: ComposeSiblings) -> [String] {
    guard spec.task.network == .bridge else { return [] }
    // Use the host name as an alias only in a stack. Outside a stack all services share one network, where an alias
    // such as localhost would affect all of them.
    let hostname = spec.task.container.hostname
    let hostnames = reading.isStack && siblings.namesByKey[hostname] == nil ? [hostname] : []
    let names = [key, containerName] + hostnames + siblings.linkAliases[key, default: []].sorted()
    return names.filter { $0.lowercased() != spec.name.lowercased() && (try? TaskSpec.validate(alias: $0)) != nil }
      .keepingLast { $0.lowercased() }
  }
}
