extension ClusterNetwork {
  /// - Throws: `invalidArgument` naming what is wrong.
  package func validate() throws(WarrenError) {
    try Self.validate(name: name)
    try LabelRules.validate(labels, of: "network")
  }

  package static func validate(name: String) throws(WarrenError) {
    let what = "network name \(name.quoted) is not valid"
    if ["bridge", "host", "none"].contains(name.lowercased()) {
      throw .invalid(what, "it is a network mode", "choose another")
    }
    guard name.isName(upTo: 128) else {
      throw .invalid(
        what, "it is empty, too long, or has other characters than allowed",
        "use 1 to 128 letters, digits, dots, hyphens and underscores, beginning with a letter or digit")
    }
  }
}

extension TaskSpec {
  func validateNetworks() throws(WarrenError) {
    let aliases = networkAliases + networks.flatMap(\.aliases)
    if networks.count > 32 || aliases.count > 64 {
      throw .invalid(
        "there are too many networks or aliases", "at most 32 networks and 64 aliases are allowed", "use fewer")
    }
    if network != .bridge, let other = networks.first {
      throw .invalid(
        "network \(other.name.quoted) cannot be combined with \(network)", "\(network) is not a network to join",
        "leave one out")
    }
    if !networkOf.isEmpty {
      try ServiceSpec.validate(name: networkOf)
      let hasProbes = [readiness, liveness].contains { if case .exec? = $0?.probe { false } else { $0 != nil } }
      if network != .none || !aliases.isEmpty || !ports.isEmpty || hasProbes {
        throw .invalid(
          "network service:\(networkOf) is not valid here", "it has no ports, names or network checks of its own",
          "give those to \(networkOf)")
      }
    }
    if network == .host, let sysctl = container.options.sysctls.first(where: { $0.hasPrefix("net.") }) {
      throw .invalid(
        "sysctl \(sysctl.quoted) is not valid", "with the host's network it would change the node", "set it on the node"
      )
    }
    if network == .none, !aliases.isEmpty || !ports.isEmpty {
      throw .invalid(
        "network none is not valid here", "nothing could reach its aliases or published ports", "leave those out")
    }
    var names: Set<String> = []
    for attachment in networks {
      try ClusterNetwork.validate(name: attachment.name)
      if !names.insert(attachment.name.lowercased()).inserted {
        throw .invalid("network \(attachment.name.quoted) is not valid", "it is given twice", "give it once")
      }
    }
    for alias in aliases { try Self.validate(alias: alias) }
    for port in ports where port.isMesh && (network == .host || !["", "0.0.0.0", "::"].contains(port.hostIP)) {
      throw .invalid(
        "mesh port \(port.displayText) is not valid",
        network == .host
          ? "with the host's network the container listens itself" : "it is open on every address of every node",
        network == .host ? "leave mode=mesh out" : "leave the address out")
    }
  }

  package static func validate(alias: String) throws(WarrenError) {
    let isValid = alias.fields(separator: ".").allSatisfy { label in
      (1...63).contains(label.utf8.count) && String(label).firstForbidden(allowing: "-_") == nil
    }
    guard isValid, alias.utf8.count <= 253 else {
      throw .invalid(
        "network alias \(alias.quoted) is not valid", "it is not a DNS name",
        "use letters, digits, hyphens and underscores, joined by dots")
    }
  }
}

extension Underlay {
  func validate(of node: NodeID) throws(WarrenError) {
    let isBounded = addresses.count <= Self.maximumAddresses && routes.count <= Self.maximumRoutes
    guard publicKey.count == 32, port != 0, isBounded, addresses.allSatisfy(IPAddressText.isValid),
      remoteHosts.count <= Self.maximumRemoteHosts, firewallProblem.utf8.count + unknown.bytes.count <= 1024
    else {
      throw .invalid("the network settings of node \(node) are not valid", "its worker may be damaged", "restart it")
    }
  }
}

extension ServiceSpec {
  /// - Throws: `invalidArgument` for an address that no task can have, or that several tasks would have.
  package func validateFixedAddresses() throws(WarrenError) {
    var seen: Set<IPv4Address> = []
    for address in task.fixedAddresses {
      let what = "service \(name) cannot have the address \(address)"
      if let reserved = IPv4Subnet.reserved.first(where: { $0.contains(address) }) {
        throw .invalid(what, "\(reserved) is reserved", "use a private address such as 172.28.0.2")
      }
      if !seen.insert(address).inserted {
        throw .invalid(what, "it is given in two networks", "give each network its own subnet")
      }
      guard let replicas = mode.replicas, replicas <= 1 else {
        throw .invalid(
          what, "\(mode.replicas.map { "\($0) replicas" } ?? "the tasks of a global service") cannot share it",
          "use one replica, or remove ipv4_address and use the service's name")
      }
    }
  }
}
