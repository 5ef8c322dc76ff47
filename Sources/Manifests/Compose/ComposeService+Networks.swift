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

  /// Call it after the mode is set.
  /// - Parameter value: nil when the service has no `networks`.
  mutating func setNetworks(_ value: DocumentValue?) throws {
    var attachments = try value.map { try ComposeMerge.longForm(of: $0, "networks").entries() }?.map(attachment) ?? []
    // How a Swarm file asks for the host's network.
    if attachments.count == 1, let mode = ["host": TaskSpec.NetworkMode.host, "none": .none][attachments[0].name] {
      spec.task.network = mode
      return
    }
    if attachments.isEmpty, spec.task.network == .bridge {
      attachments = [NetworkAttachment(name: try resources.name(of: .network, "default", at: place))]
    }
    for index in attachments.indices where attachments[index].name == "bridge" { attachments[index].name = ClusterNetwork.default.name }
    spec.task.networks = attachments == [NetworkAttachment(name: ClusterNetwork.default.name)] ? [] : attachments.keepingLast { $0.name }
  }

  private func attachment(_ entry: DocumentValue.Entry) throws -> NetworkAttachment {
    var attachment = NetworkAttachment(name: try resources.name(of: .network, entry.key, at: entry.keyPlace))
    let addresses = ["ipv4_address", "ipv6_address", "link_local_ips", "mac_address"]
    // A task has one interface, in however many networks it is.
    let moot = ["priority", "gw_priority", "driver_opts"]
    for field in try entry.value.fields() {
      switch field.key {
      case "aliases": attachment.aliases = try field.value.texts().keepingLast { $0 }
      case "interface_name": reading.leaveOut(field, "a task has one interface, eth0")
      case let key where addresses.contains(key): reading.leaveOut(field, Self.fixedAddresses)
      case let key where moot.contains(key): break
      default: throw DocumentError.unknown(field, ["aliases", "interface_name"] + addresses + moot)
      }
    }
    return attachment
  }

  /// The names by which its siblings reach it, besides its own.
  func aliases(among siblings: ComposeSiblings) -> [String] {
    guard spec.task.network == .bridge else { return [] }
    // Outside a stack all services share one network, in which a host name such as localhost must not take another's place.
    let hostname = spec.task.container.hostname
    let hostnames = reading.set.stack != nil && siblings.namesByKey[hostname] == nil ? [hostname] : []
    let names = [key, containerName] + hostnames + siblings.linkAliases[key, default: []].sorted()
    return names.filter { $0.lowercased() != spec.name.lowercased() && (try? TaskSpec.validate(alias: $0)) != nil }.keepingLast { $0.lowercased() }
  }
}
