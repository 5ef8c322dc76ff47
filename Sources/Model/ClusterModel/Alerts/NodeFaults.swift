/// What only a node itself can see. It has no measurements, so it does not change while the node is healthy.
package struct NodeFaults: Hashable, Sendable {
  package static let mostPeers = 32
  package static let mostDockerCopies = 32

  /// The file system of its data directory or of its volumes is nearly full.
  package var isDiskLow = false
  /// Set only when that is soon.
  package var certificateExpiresAt: Timestamp?
  package var unreachablePeers: [NodeID] = []
  /// Its own WireGuard device does not work.
  package var isMeshDown = false
  /// A firewall that Warren cannot open drops the packets of containers.
  package var isFirewallClosed = false
  /// The names of the node's services of which Docker runs a copy on the same machine.
  package var dockerCopies: [String] = []

  package init() {}
}
