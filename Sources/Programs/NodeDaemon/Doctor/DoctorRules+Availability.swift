import ClusterModel
import HostNetwork

extension DoctorRules {
  static func floatingAddress(_ facts: DoctorFacts) -> DoctorCheck {
    let name = "floating address"
    guard let filter = facts.vrrpFilter, facts.tools.contains("keepalived") else {
      if let vrrp = facts.vrrp { return .ok(name, "keepalived runs for \(vrrp.ip) on \(vrrp.interface)") }
      return program("keepalived", for: name, otherwise: "this node cannot hold one", facts)
    }
    let firewall = filter.isUFW ? "ufw" : "chain \(filter.chain) of table \(filter.table)"
    let problem = "\(firewall) drops VRRP (IP protocol 112)"
    guard let vrrp = facts.vrrp else { return .ok(name, "none here; \(problem); to use one: \(opening(filter))") }
    return .warning(name, "\(problem), so several nodes may hold \(vrrp.ip)", fix: opening(filter))
  }

  static func program(
    _ program: String, for name: String, otherwise effect: String, _ facts: DoctorFacts
  ) -> DoctorCheck {
    if facts.tools.contains(program) { return .ok(name, "\(program) is installed") }
    return .warning(name, "not installed: \(program); \(effect)", fix: "apt-get install \(program)")
  }

  private static func opening(_ filter: VRRPFilter) -> String {
    if filter.isUFW {
      return "add '-A ufw-before-\(filter.chain.lowercased()) -p 112 -j ACCEPT' to /etc/ufw/before.rules, "
        + "above COMMIT, and run 'ufw reload'"
    }
    if filter.table.hasSuffix(" firewalld") {
      return "firewall-cmd --permanent --add-protocol=vrrp && firewall-cmd --reload"
    }
    if filter.table == "ip filter", ["INPUT", "OUTPUT"].contains(filter.chain) {
      return "iptables -I \(filter.chain) -p 112 -j ACCEPT"
    }
    return "nft insert rule \(filter.table) \(filter.chain) ip protocol 112 accept"
  }
}
