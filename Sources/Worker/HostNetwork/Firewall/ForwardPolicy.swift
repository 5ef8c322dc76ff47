/// Admits container traffic on machines where iptables drops forwarded packets by default, either by chain policy
/// (Docker, ufw) or by a final rule (Oracle Cloud images).
///
/// An accept in Warren's own table cannot override a drop in another table, so these rules go into iptables' FORWARD
/// chain. They come after the administrator's rules, which take precedence. They admit all packets from a container.
/// Packets to a container are admitted only if they are replies or are addressed to a published port.
struct ForwardPolicy: Sendable {
  /// The name that tags Warren's iptables rules: each rule has the comment `warren <bridge>`.
  let bridge: String
  /// The interfaces to admit, in iptables' notation.
  private let interfaces: [String]

  init(_ links: LinkNames) {
    (bridge, interfaces) = (links.bridge, [links.bridge, "\(links.taskPrefix)+", links.mesh])
  }
  init(relay device: String) { (bridge, interfaces) = (device, [device]) }

  var rules: [[String]] {
    let matches = interfaces.flatMap {
      [["-i", $0], ["-o", $0, "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED,DNAT"]]
    }
    return matches.map { $0 + ["-m", "comment", "--comment", "warren \(bridge)", "-j", "ACCEPT"] }
  }

  func commands(opening tables: IPTables) -> [[String]] {
    if case .finalRule = tables.ending(of: "FORWARD"), isAllowList(tables) {
      // Remove any rules that Warren added before the allow list existed, because they would admit every client.
      return tables.commands(removing: rules, from: "FORWARD")
    }
    return tables.commands(adding: rules, to: "FORWARD")
  }

  /// Whether the administrator uses the FORWARD chain as an allow list: it accepts only certain sources, or certain
  /// packets on Warren's interfaces, and rejects the rest. Adding Warren's rules to such a chain would admit every
  /// client. libvirt's rules do not make the chain an allow list.
  private func isAllowList(_ tables: IPTables) -> Bool {
    tables.reachableRules(from: "FORWARD").contains { rule in
      guard rule.hasSuffix("-j ACCEPT"), !rule.contains("--comment \"warren ") else { return false }
      if interfaces.contains(where: { rule.contains(" \($0) ") }) { return true }
      let namesSource = [" -s ", " --ctorigsrc ", " --src-range ", " --match-set "].contains { rule.contains($0) }
      return namesSource && !rule.contains(" -i virbr")
    }
  }

  func allow() async throws { try await IPTables.change(commands(opening:)) }

  func forbid() async throws { try await IPTables.change { $0.commands(removing: rules, from: "FORWARD") } }
}
