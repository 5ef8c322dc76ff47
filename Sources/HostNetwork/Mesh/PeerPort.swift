/// The TCP port on which daemons reach each other inside the mesh, for standbys and moves.
package struct PeerPort: Sendable {
  /// Only root can listen on it, and it is below the ports that NFS clients take.
  package static let number: UInt16 = 477
  /// With this owner and `SO_REUSEPORT` its socket counts as a reservation, so a task can publish the same number.
  package static let owner: UInt32 = PortReservations.owner

  private let comment: String
  private let rule: [String]

  init(_ links: LinkNames) {
    comment = "warren \(links.bridge)"
    rule = [
      "INPUT", "-i", links.mesh, "-p", "tcp", "--dport", "\(Self.number)", "-m", "comment", "--comment", comment,
      "-j", "ACCEPT",
    ]
  }

  /// Opens it where the input policy is to drop, as ufw sets it. The administrator's own rules come first.
  func allow() async throws {
    let rules = try await IPTables.rules(of: "INPUT")
    guard rules.hasPrefix("-P INPUT DROP"), !rules.contains("\"\(comment)\"") else { return }
    try await Tool.check("iptables", ["-w", "-A"] + rule)
  }

  func forbid() async throws {
    guard try await IPTables.rules(of: "INPUT").contains(comment) else { return }
    while try await Tool.run("iptables", ["-w", "-D"] + rule).succeeded {}
  }
}
