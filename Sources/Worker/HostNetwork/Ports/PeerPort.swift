/// The TCP port on which daemons connect to each other over the mesh, to update standby copies and move data.
package struct PeerPort: Sendable {
  /// A privileged port, so only root can listen on it. It is below the range of source ports that NFS clients use.
  package static let number: UInt16 = 477
  /// The listener's uid. It equals that of `PortReservations`, so `SO_REUSEPORT` lets a task publish this port too.
  package static let owner: UInt32 = PortReservations.owner

  private let rule: [String]

  init(_ links: LinkNames) {
    rule = [
      "-i", links.mesh, "-p", "tcp", "-m", "tcp", "--dport", "\(Self.number)", "-m", "comment", "--comment",
      "warren \(links.bridge)", "-j", "ACCEPT",
    ]
  }

  /// The commands that open the port if iptables drops input by default, as with ufw. The administrator's own rules
  /// come first.
  func commands(opening tables: IPTables) -> [[String]] { tables.commands(adding: [rule], to: "INPUT") }

  func forbid() async throws { try await IPTables.change { $0.commands(removing: [rule], from: "INPUT") } }
}
