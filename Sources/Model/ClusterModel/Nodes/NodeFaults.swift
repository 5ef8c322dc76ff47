/// The faults that only the node itself can detect. Figures such as disk usage appear only with a fault, so a healthy
/// node's report never changes and causes no writes to the store.
package struct NodeFaults: Hashable, Sendable {
  package static let mostPeers = 32
  package static let mostDockerCopies = 32
  package static let mostLargestItems = 3
  package static let mostDisks = 16

  /// Whether one of the node's own disks is nearly full: those of its data directory, volumes and images.
  package var isDiskLow = false
  /// Whether one of the node's own disks has no space or no inodes left.
  package var isDiskFull = false
  /// Whether a disk is low on inodes, in which case `largestItems` lists the items with the most files.
  package var lacksInodes = false
  /// The largest items on the nearly full disks, largest first.
  package var largestItems: [DiskItem] = []
  /// The number of days until a disk is full at its current steady growth. 0 if no disk will be full soon.
  package var daysUntilFull = 0
  /// The disks that have a fault. Unlike the fields above, it includes the disks that only services write to.
  package var disks: [DiskFault] = []
  /// When the node's certificate expires. Set only if the expiry is near.
  package var certificateExpiresAt: Timestamp?
  package var unreachablePeers: [NodeID] = []
  /// Whether the node's own WireGuard device has stopped working.
  package var isMeshDown = false
  /// Whether a host firewall drops containers' packets, and Warren cannot add a rule that allows them.
  package var isFirewallClosed = false
  /// The names of this node's services that also have a container running under Docker on the same machine.
  package var dockerCopies: [String] = []
  /// Why this manager does not serve the dashboard. Empty if it does, or if the dashboard is off.
  package var dashboardProblem = ""
  /// The helper processes that the node needs and cannot start, such as `DNS resolver`.
  package var failedHelpers: [String] = []
  /// The stacks whose takeover from Docker has begun and not ended. Only root can read the takeovers' records.
  package var unfinishedTakeovers: [String] = []
  /// Whether a command is at work on `unfinishedTakeovers`. Otherwise they were interrupted.
  package var isTakeoverRunning = false

  package init() {}
}
