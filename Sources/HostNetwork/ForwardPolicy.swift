/// Lets containers' packets through on machines where something else (Docker, ufw) set the policy of forwarded packets to drop.
/// An accept in a table of our own cannot undo a drop in another, so these rules go where the policy is: behind every rule that is there,
/// so that what an administrator wrote counts first, and no wider than the node's own table is: out of the containers everything, into
/// them only answers and what was led to a published port.
struct ForwardPolicy: Sendable {
  /// Marks the rules.
  let bridge: String
  /// In iptables' notation.
  private let interfaces: [String]

  init(_ links: LinkNames) { (bridge, interfaces) = (links.bridge, [links.bridge, "\(links.taskPrefix)+", links.mesh]) }
  init(relay device: String) { (bridge, interfaces) = (device, [device]) }

  var rules: [[String]] {
    let matches = interfaces.flatMap { [["-i", $0], ["-o", $0, "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED,DNAT"]] }
    return matches.map { $0 + ["-m", "comment", "--comment", "warren \(bridge)", "-j", "ACCEPT"] }
  }

  func allow() async throws {
    guard try await IPTables.rules(of: "FORWARD").hasPrefix("-P FORWARD DROP") else { return }
    for rule in rules where !(try await Tool.run("iptables", ["-w", "-C", "FORWARD"] + rule).succeeded) {
      try await Tool.check("iptables", ["-w", "-A", "FORWARD"] + rule)
    }
  }

  func forbid() async throws {
    guard try await IPTables.rules(of: "FORWARD").contains("warren \(bridge)") else { return }
    // Two looks at the same time may have added a rule twice.
    for rule in rules { while try await Tool.run("iptables", ["-w", "-D", "FORWARD"] + rule).succeeded {} }
  }
}
