import ClusterModel
import HostNetwork

extension DoctorRules {
  static func forwarding(_ facts: DoctorFacts) -> DoctorCheck {
    if facts.forwards { return .ok("forwarding", "on") }
    guard facts.hasBridge else { return .ok("forwarding", "off; warren turns it on when it starts") }
    return .failure(
      "forwarding", "off: containers reach nothing beyond this machine, and are not reached from there",
      fix: "sysctl -w net.ipv4.ip_forward=1, and look in /etc/sysctl.d for what turned it off")
  }

  static func subnet(_ facts: DoctorFacts) -> DoctorCheck {
    if let problem = facts.subnetProblem {
      return .failure("container subnet", problem, fix: "start the node with --cni-subnet and a free subnet")
    }
    if facts.sharesSubnetWithPodman {
      return .warning(
        "container subnet", "is also the default of buildah and podman, whose containers then have no network",
        fix: "choose another with --cni-subnet, for example 10.87.0.0/16, if buildah or podman is used here")
    }
    return .ok("container subnet", "overlaps no route of this machine")
  }

  static func firewall(_ facts: DoctorFacts) -> DoctorCheck {
    guard let filters = facts.forwardFilters else { return unreadRules("firewall") }
    guard facts.ipv4OnlyFilter == nil, let filter = filters.first else { return ipv6Clients(facts.ipv4OnlyFilter) }
    let places = filters.map { "chain \($0.chain) of table \($0.table)" }.joined(separator: ", ")
    return .warning(
      "firewall", "drops packets of containers on \(filter.interfaces.joined(separator: ", ")): \(places)",
      fix: remedy(filter))
  }

  private static func unreadRules(_ name: String) -> DoctorCheck {
    .warning(
      name, "not checked: nftables does not list its rules", fix: "run 'warren doctor' as root, with nft installed")
  }

  private static func ipv6Clients(_ filter: IPv4OnlyFilter?) -> DoctorCheck {
    guard let filter else { return .ok("firewall", "no rules of others drop containers' packets") }
    return .warning(
      "firewall", "this rule keeps clients from published ports on IPv4, but not on IPv6: \(filter.rule)",
      fix: "add beside it: \(filter.remedy)")
  }

  static func clusterPorts(_ facts: DoctorFacts) -> DoctorCheck {
    guard facts.forwardFilters != nil else { return unreadRules("cluster ports") }
    guard let filter = facts.inputFilters.first else {
      return .ok("cluster ports", "no firewall rule was found that closes them")
    }
    return .warning(
      "cluster ports", closed(filter, "tcp"), fix: "on a manager of several machines: " + opening(filter, "tcp"))
  }

  static func clusterRange(_ facts: DoctorFacts) -> DoctorCheck {
    let name = "cluster range"
    guard let range = facts.network?.range.flatMap({ try? ClusterRange($0) }) else {
      return ClusterRange.defaults.contains { !facts.routes.contains(where: $0.subnet.overlaps) }
        ? .ok(name, "not known here yet; a default one is free")
        : .warning(
          name, "all default ranges overlap routes of this machine",
          fix: "choose one with 'warren cluster init --cluster-range'")
    }
    if let route = facts.routes.first(where: range.subnet.overlaps) {
      let effect =
        facts.network?.isMember == true
        ? "one of the two is not reachable from here" : "this node is outside the cluster network"
      return .failure(
        name, "\(range) overlaps the route to \(route): \(effect)", fix: "remove that route, or renumber its network")
    }
    if facts.network?.isMember == true { return .ok(name, "\(range), which overlaps no route of this machine") }
    return .warning(
      name, "this node has no block of \(range)", fix: "see the reason with 'warren network peers' on a manager")
  }

  static func wireGuard(_ facts: DoctorFacts) -> DoctorCheck {
    if case .works = facts.kernelWireGuard { return .ok("WireGuard", "in the kernel") }
    if facts.tools.contains("wireguard-go") { return .ok("WireGuard", "wireguard-go is installed") }
    if case .untried(let words) = facts.kernelWireGuard {
      return .warning("WireGuard", "not tried: \(words)", fix: "run 'warren doctor' as root")
    }
    return .warning(
      "WireGuard", "neither the kernel's nor wireguard-go was found; a cluster of several nodes needs one",
      fix: "apt-get install wireguard-go")
  }

  static func mesh(_ facts: DoctorFacts) -> DoctorCheck {
    let report = facts.network ?? NetworkReport()
    if let problem = report.problem {
      return .failure("mesh", problem, fix: "until then containers reach no other node; see the daemon's log")
    }
    if let filter = facts.meshFilters.first {
      return .warning("mesh", closed(filter, "udp"), fix: "in a cluster of several machines: " + opening(filter, "udp"))
    }
    guard let port = report.port else { return .ok("mesh", "no peers") }
    guard facts.hasMeshDevice else {
      return .warning(
        "mesh", "the WireGuard device is gone, so containers reach no other node",
        fix: "start the node with 'systemctl start warren', which creates the device again")
    }
    guard report.unreachable.isEmpty else {
      return .warning(
        "mesh",
        "no answer from \(report.unreachable.joined(separator: ", ")): they are down, or UDP port \(port) is blocked on the way",
        fix:
          "open UDP \(port) between the nodes, or from all of them to a manager, which then relays; see 'warren network peers'"
      )
    }
    if let check = meshProbes(facts.probeFilter, report) { return check }
    return .ok(
      "mesh",
      "UDP port \(port)"
        + (report.relayed.isEmpty ? "" : "; through a relay: \(report.relayed.joined(separator: ", "))"))
  }

  /// Reports on Warren's fallback ports, which it uses while a task publishes a default port. This check never warns:
  /// most clusters need no fallback port, and other checks cover a fallback port that is in use.
  static func secondPorts(_ facts: DoctorFacts) -> DoctorCheck {
    let yields = facts.yieldedPorts.map { "\($0.port) is yielded to a task, \($0.secondPort) serves \($0.purpose)" }
    let hints = facts.secondPortFilters.sorted(on: \.key.secondPort).map { port, filter in
      "to publish \(port.port) in a cluster: " + opening(filter, "\(port.transport)")
    }
    return .ok("second ports", ((yields.isEmpty ? ["no port is yielded"] : yields) + hints).joined(separator: "; "))
  }

  private static func meshProbes(_ filter: ProbeFilter?, _ report: NetworkReport) -> DoctorCheck? {
    let effect = "the mesh's probes (ICMP echo in the tunnel), so failures are noticed late, and a small MTU not at all"
    guard let range = report.range else { return nil }
    let iptables = "iptables -I INPUT -s \(range) -p icmp -j ACCEPT"
    if let filter {
      let nft = "nft insert rule \(filter.table) \(filter.chain) ip saddr \(range) ip protocol icmp accept"
      return .warning(
        "mesh", "chain \(filter.chain) of table \(filter.table) drops \(effect)",
        fix: filter.chain == "INPUT" ? iptables : nft)
    }
    guard !report.droppingProbes.isEmpty else { return nil }
    return .warning(
      "mesh", "a firewall on \(report.droppingProbes.joined(separator: ", ")) drops \(effect)",
      fix: "allow them there, for example with: \(iptables)")
  }

  private static func closed(_ filter: InputFilter, _ transport: String) -> String {
    let firewall = filter.isUFW ? "ufw" : "chain \(filter.chain) of table \(filter.table)"
    return
      "\(firewall) closes \(transport.uppercased()) \(filter.closedPorts.map(String.init).joined(separator: " and ")) to other nodes"
  }

  private static func opening(_ filter: InputFilter, _ transport: String) -> String {
    filter.closedPorts.map { port in
      if filter.isUFW { return "ufw allow \(port)/\(transport)" }
      if filter.table.hasSuffix(" firewalld") {
        return "firewall-cmd --permanent --add-port=\(port)/\(transport) && firewall-cmd --reload"
      }
      if filter.chain == "INPUT" { return "iptables -I INPUT -p \(transport) --dport \(port) -j ACCEPT" }
      return "nft insert rule \(filter.table) \(filter.chain) \(transport) dport \(port) accept"
    }.joined(separator: "; ")
  }

  /// Returns commands that allow the packets in the firewall table that drops them. A rule in Warren's own table could
  /// not override that drop.
  private static func remedy(_ filter: ForwardFilter) -> String {
    // iptables and firewalld write a wildcard as a plus.
    let names = filter.interfaces.map { $0.hasSuffix("*") ? "\($0.dropLast())+" : $0 }
    if filter.table.hasSuffix(" firewalld") {
      return
        "firewall-cmd --permanent --zone=trusted \(names.map { "--add-interface=\($0)" }.joined(separator: " ")) && firewall-cmd --reload"
    }
    if filter.isOpenedByWarren {
      return names.map {
        "iptables -I FORWARD -i \($0) -j ACCEPT; iptables -I FORWARD -o \($0) -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT; "
      }.joined() + "and keep them with your other rules"
    }
    let insert = "nft insert rule \(filter.table) \(filter.chain)"
    return filter.interfaces.map { $0.hasSuffix("*") ? "'\"\($0)\"'" : $0 }.map {
      "\(insert) iifname \($0) accept; \(insert) oifname \($0) ct state established,related accept; \(insert) oifname \($0) ct status dnat accept; "
    }.joined() + "and the same in the file these rules come from"
  }

  static func names(_ facts: DoctorFacts) -> DoctorCheck {
    guard !facts.hasNameServer else { return .ok("name servers", "one is configured") }
    return .warning(
      "name servers", "/etc/resolv.conf names none: containers resolve only the cluster's names",
      fix: "name one with --dns")
  }
}
