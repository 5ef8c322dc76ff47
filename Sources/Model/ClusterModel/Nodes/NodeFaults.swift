/// The faults that only the node itself can detect. The value holds no measurements, so it stays unchanged, and causes
/// no writes, while the node is healthy.
package struct NodeFaults: Hashable, Sendable {
  package static let mostPeers = 32
  package static let mostDockerCopies = 32

  /// The file system of the node's data directory or of its volumes is nearly full.
  package var isDiskLow = false
  /// When the node's certificate expires. Set only if the expiry is near.
  package var certificateExpiresAt: Timestamp?
  package var unreachablePeers: [NodeID] = []
  /// The node's own WireGuard device does not work.
  package var isMeshDown = false
  /// A firewall that Warren cannot open drops the packets of containers.
  package var isFirewallClosed = false
  /// The names of the node's services of which Docker runs a copy on the same machine.
  package var dockerCopies: [String] = []

  package init() {}
}
