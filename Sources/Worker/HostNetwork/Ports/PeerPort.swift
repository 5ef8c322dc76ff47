/// The TCP port on which daemons reach each other inside the mesh, for standbys and moves.
package struct PeerPort: Sendable {
  /// The port. It is privileged, so only root can listen on it, and lies below the ports that NFS clients take.
  package static let number: UInt16 = 477
  /// The socket's owner uid. Reservations use the same uid, so with `SO_REUSEPORT` a task can still publish this port.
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
