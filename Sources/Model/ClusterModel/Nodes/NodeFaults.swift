/// The faults that only the node itself can detect. A healthy node reports no measurements, so its value stays
/// unchanged and causes no writes.
package struct NodeFaults: Hashable, Sendable {
  package static let mostPeers = 32
  package static let mostDockerCopies = 32
  package static let mostLargestItems = 3

  /// One of the node's disks is nearly full.
  package var isDiskLow = false
  /// One of the node's disks has no space or no inodes left.
  package var isDiskFull = false
  /// Whether a disk is low on inodes, in which case `largestItems` lists the items with the most files.
  package var lacksInodes = false
  /// The largest items on the disks that are low, the largest first.
  package var largestItems: [DiskItem] = []
  /// The days until a disk is full at its steady rate of growth; 0 unless that is soon.
  package var daysUntilFull = 0
  /// When the node's certificate expires. Set only if the expiry is near.
  package var certificateExpiresAt: Timestamp?
  package var unreachablePeers: [NodeID] = []
  /// The node's own WireGuard device does not work.
  package var isMeshDown = false
  /// A firewall that Warren cannot open drops the packets of containers.
  package var isFirewallClosed = false
  /// The names of the node's services of which Docker runs a copy on the same machine.
  package var dockerCopies: [String] = []
  /// Why this manager does not serve the dashboard. Empty if it does, or if the dashboard is off.
  package var dashboardProblem = ""

  package init() {}
}
