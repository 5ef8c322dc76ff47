package import ClusterModel

/// A task's address on the node's bridge and the ports it publishes.
package struct PublishedTask: Hashable, Sendable {
  /// IPv4 address of the container, without a prefix length.
  package var address: String
  package var ports: [PublishedPort]

  package init(address: String, ports: [PublishedPort]) {
    self.address = address
    self.ports = ports
  }
}

/// Builds the nftables rules that route a node's published ports to its tasks, and block other access to the tasks.
///
/// CNI's portmap plugin gives a host port to exactly one container: the first rule wins. With these rules, a service's
/// tasks on one node share the port and get new connections round-robin. So two replicas can serve one port, and a task
/// can be removed from the port before it is stopped. Destination NAT keeps the client's address. Only connections from
/// the node's loopback, or from a container on the same bridge, are masqueraded, because their replies would not find
/// the way back otherwise.
///
/// Without a filter, any host with a route through the node could reach every port of every container. So the forward
/// chain admits only connections to a published port (of this table or another), replies, and traffic within the
/// bridge. The guard chain blocks containers from the node's loopback addresses, which `route_localnet` (needed for
/// publishing on 127.0.0.1) would expose (CVE-2020-8558). It also drops spoofed sources: containers must send from the
/// bridge's subnet, and no other host may. Syntax: https://wiki.nftables.org/wiki-nftables/index.php/Load_balancing
package struct PortRules: Sendable {
  /// The table's name. Warren owns the whole table, so each change replaces it and leaves no stale rules.
  package var table: String
  package var bridge: String
  /// The bridge's IPv4 subnet: `10.88.0.0/16`.
  package var subnet: String

  private var relayLink: String { LinkNames(bridge: bridge).ipv6 }

  /// Returns an `nft -f -` transaction that publishes exactly these tasks, and gives all tasks outbound access.
  /// - Parameter trustingLoopback: the addresses of proxies that must distinguish clients on the node's loopback from
  ///   other clients.
  /// - Parameter node: this node, on which some ports may answer only private clients.
  package func script(publishing tasks: [PublishedTask], trustingLoopback: [String] = [], on node: NodeID? = nil)
    -> String
  {
    let loopbackRules = trustingLoopback.sorted().map {
      "    ct status dnat ip saddr 127.0.0.0/8 ip daddr \($0) snat to \(IngressProxy.loopbackSource)\n"
    }
    let publish = publishRules(tasks).map { "    \($0)\n" }.joined()
    return Ruleset.removal(of: table) + """
      table ip \(table) {
        chain publish {
      \(publish)  }
        chain prerouting {
          type nat hook prerouting priority -100; policy accept;
          iifname "\(relayLink)" goto publish
          ip daddr 127.0.0.0/8 return
      \(privateRules(tasks, on: node).joined())    fib daddr type local jump publish
        }
        chain output {
          type nat hook output priority -100; policy accept;
          fib daddr type local jump publish
        }
        chain loopback {
          type nat hook postrouting priority 99; policy accept;
      \(loopbackRules.joined())  }
        chain postrouting {
          type nat hook postrouting priority 100; policy accept;
          ip saddr \(subnet) oifname != "\(bridge)" masquerade
          ct status dnat oifname "\(bridge)" ip saddr 127.0.0.0/8 masquerade
          ct status dnat oifname "\(bridge)" ip saddr \(subnet) masquerade
        }
        chain guard {
          type filter hook prerouting priority -300; policy accept;
          iifname "\(bridge)" ip daddr 127.0.0.0/8 drop
          iifname "\(bridge)" ip saddr != \(subnet) drop
          iifname != { "\(bridge)", "lo" } ip saddr \(subnet) drop
          iifname "\(relayLink)" ip daddr != \(RelayNetwork.gateway) drop
          iifname != "warren-ipv6" iifname != "wipv6*" ip saddr \(IngressProxy.relaySource) drop
          ip saddr \(IngressProxy.loopbackSource) drop
        }
        chain relayed {
          type filter hook forward priority -2; policy accept;
          iifname != "\(relayLink)" accept
          ct status dnat accept
          meta l4proto tcp reject with tcp reset
          reject
        }
        chain tickle {
          type filter hook output priority -300; policy accept;
          \(TickleACK.rule)
        }
        chain forward {
          type filter hook forward priority 0; policy accept;
          oifname != "\(bridge)" accept
          iifname "\(bridge)" accept
          ct state established,related accept
          ct status dnat accept
          drop
        }
      }

      """
  }

  /// The rules that leave a public client's packet to the host, where no program listens on the port. The IPv6 relay
  /// judges its own clients, and containers are private whatever their range.
  private func privateRules(_ tasks: [PublishedTask], on node: NodeID?) -> [String] {
    let ports = tasks.flatMap(\.ports).filter { !$0.answersPublicClients(on: node) }
    let isOutside = "iifname != \"\(bridge)\" iifname != \"\(LinkNames(bridge: bridge).tasks)\""
    let isPublic = "ip saddr != { \(PrivateClients.ipv4.joined(separator: ", ")) }"
    return [PublishedPort.TransportProtocol.tcp, .udp].compactMap { transport in
      let numbers = Set(ports.filter { $0.transport == transport }.map(\.hostPort)).sorted().map(String.init)
      if numbers.isEmpty { return nil }
      return "    \(transport) dport { \(numbers.joined(separator: ", ")) } \(isOutside) \(isPublic) return\n"
    }
  }

  private struct Listener: Hashable {
    /// The nftables condition on the destination that starts each rule; empty if the port is on all addresses.
    var selector: String
    var transport: PublishedPort.TransportProtocol
    var port: UInt16
  }

  /// The nftables condition for a port's host address. A port that is published on one IPv6 address matches only
  /// traffic from the IPv6 relay.
  private func selector(of port: PublishedPort) -> String {
    guard port.isIPv6Only else { return ["", "0.0.0.0", "::"].contains(port.hostIP) ? "" : "ip daddr \(port.hostIP) " }
    return HostAddress.isIPv6Loopback(port.hostIP)
      ? "ip daddr \(RelayNetwork.loopbackTarget) " : "iifname \"\(relayLink)\" "
  }

  /// The rules of the `publish` chain, with those for a specific address first.
  private func publishRules(_ tasks: [PublishedTask]) -> [String] {
    var targets: [Listener: [(address: String, port: UInt16)]] = [:]
    for task in tasks {
      for port in task.ports {
        let listener = Listener(selector: selector(of: port), transport: port.transport, port: port.hostPort)
        targets[listener, default: []].append((task.address, port.containerPort))
      }
    }
    let order = targets.keys.sorted {
      ($0.selector.isEmpty ? 1 : 0, $0.selector, $0.transport.rawValue, $0.port)
        < ($1.selector.isEmpty ? 1 : 0, $1.selector, $1.transport.rawValue, $1.port)
    }
    var runs: [Run] = []
    for listener in order {
      let choices = (targets[listener] ?? []).sorted(by: <)
      let addresses = choices.map(\.address)
      if runs.last?.isContinued(by: listener, to: addresses) != true {
        runs.append(Run(first: listener, addresses: addresses))
      }
      runs[runs.count - 1].containerPorts.append(choices.map(\.port))
    }
    return runs.flatMap { $0.containerPorts.count > 16 ? $0.rangeRules : $0.singleRules }
  }

  /// Consecutive host ports that are routed to the same tasks.
  private struct Run {
    let first: Listener
    let addresses: [String]
    /// For each host port, the container port of each task, in the order of `addresses`.
    var containerPorts: [[UInt16]] = []

    private var hostPorts: Range<Int> { Int(first.port)..<Int(first.port) + containerPorts.count }
    private var match: String { "\(first.selector)\(first.transport) dport" }

    func isContinued(by next: Listener, to others: [String]) -> Bool {
      next.selector == first.selector && next.transport == first.transport && next.port == hostPorts.upperBound
        && others == addresses
    }

    /// One rule for a port that has one task, because each map slows every later run of nft. With several tasks, a map
    /// comes first, and the plain rule catches a packet that arrives while the rules are replaced. Such a packet finds
    /// the old map empty, and its connection would otherwise be refused.
    var singleRules: [String] {
      zip(hostPorts, containerPorts).flatMap { hostPort, ports in
        let rule = "\(match) \(hostPort) dnat ip to"
        let toFirst = "\(rule) \(addresses[0]):\(ports[0])"
        if addresses.count == 1 { return [toFirst] }
        let map = addresses.indices.map { "\($0) : \(addresses[$0]) . \(ports[$0])" }.joined(separator: ", ")
        return ["\(rule) numgen inc mod \(addresses.count) map { \(map) }", toFirst]
      }
    }

    /// The rules for a port range. They use one rule per task instead of one map per port, because nftables takes
    /// quadratic time to load thousands of maps. To spread connections evenly over three tasks, the first rule matches
    /// a third of them, the second half of the rest, and the last all that remain.
    var rangeRules: [String] {
      addresses.enumerated().map { index, address in
        let turn = index < addresses.count - 1 ? "numgen inc mod \(addresses.count - index) 0 " : ""
        let rule = "\(match) \(first.port)-\(hostPorts.upperBound - 1) \(turn)dnat ip to \(address)"
        let ports = containerPorts.map { Int($0[index]) }
        if ports.elementsEqual(hostPorts) { return rule }
        let map = zip(hostPorts, ports).map { "\($0) : \($1)" }.joined(separator: ", ")
        return "\(rule) : \(first.transport) dport map { \(map) }"
      }
    }
  }
}
