/// Lets containers' packets through where iptables drops forwarded packets by default: by its policy (Docker, ufw), or
/// by a last rule (the images of Oracle Cloud).
///
/// An accept in Warren's own table cannot undo a drop in another, so these rules go into that chain. They stand behind
/// the administrator's rules, which count first. They admit all that leaves a container, and towards it only answers
/// and connections to published ports.
struct ForwardPolicy: Sendable {
  /// Marks the rules.
  let bridge: String
  /// In iptables' notation.
  private let interfaces: [String]

  init(_ links: LinkNames) { (bridge, interfaces) = (links.bridge, [links.bridge, "\(links.taskPrefix)+", links.mesh]) }
  init(relay device: String) { (bridge, interfaces) = (device, [device]) }

  var rules: [[String]] { interfaces.flatMap(rules(for:)) }

  private func rules(for interface: String) -> [[String]] {
    let matches = [["-i", interface], ["-o", interface, "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED,DNAT"]]
    return matches.map { $0 + ["-m", "comment", "--comment", "warren \(bridge)", "-j", "ACCEPT"] }
  }

  func commands(opening tables: IPTables) -> [[String]] {
    guard case .finalRule(let index) = tables.ending(of: "FORWARD") else {
      return tables.commands(adding: rules, to: "FORWARD")
    }
    // An administrator who accepts some packets of an interface before that rule means it to reject the others.
    let accepting = tables.rules(of: "FORWARD")[..<index].filter {
      $0.hasSuffix("-j ACCEPT") && !$0.contains("\"warren \(bridge)\"")
    }
    let unknown = interfaces.filter { name in !accepting.contains { $0.contains(" \(name) ") } }
    return tables.commands(adding: unknown.flatMap(rules(for:)), to: "FORWARD")
  }

  func allow() async throws { try await IPTables.run(commands(opening: .current())) }

  func forbid() async throws { try await IPTables.run(IPTables.current().commands(removing: rules, from: "FORWARD")) }
}
