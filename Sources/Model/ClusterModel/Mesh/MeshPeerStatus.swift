/// How a node reaches another node of the mesh.
package struct MeshPeerStatus: Hashable, Sendable {
  package enum Path: UInt8, Sendable, CaseIterable {
    case direct = 1, relayed, unreachable
    /// The two nodes have no traffic to exchange, so the path is not probed.
    case idle
  }

  package var peer: NodeID
  package var path: Path
  package var endpoint = ""
  package var relay: NodeID?
  package var lastHandshake: Timestamp?
  package var roundTrip: Duration?
  package var mtu = 0

  package init(peer: NodeID, path: Path) {
    self.peer = peer
    self.path = path
  }
}
