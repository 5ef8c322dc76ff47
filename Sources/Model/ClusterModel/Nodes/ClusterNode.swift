/// One machine running `warren`.
@usableFromInline
package struct ClusterNode: Hashable, Sendable, Identifiable {
  package enum Role: UInt8, Sendable, CaseIterable { case manager = 1, worker }
  package enum State: UInt8, Sendable { case ready = 1, down }
  /// Whether the scheduler may place tasks on the node. `drain` also moves its running tasks away.
  package enum Availability: UInt8, Sendable { case active = 1, drain }

  /// The maximum number of tasks that the scheduler places on one node. A Linux bridge has at most 1,023 ports, and the
  /// kernel's neighbour table holds 1,024 entries by default.
  package static let mostTasks = 1000

  @usableFromInline package var id: NodeID
  package var meta = Meta()
  package var roles: Set<Role>
  /// The labels that users have set, including those from the worker's own `--label` flags.
  package var labels: [String: String] = [:]
  package var availability = Availability.active
  /// During a drain, a task may keep running until its replacement runs, but not past this deadline. Nil means that
  /// tasks stop at once.
  package var drainDeadline: Timestamp?
  /// Whether an administrator ordered the current drain. If so, the node cannot end the drain by itself.
  package var drainedByAdministrator = false
  @usableFromInline var boxedDescription: Box<NodeDescription>
  @inlinable package var description: NodeDescription {
    get { boxedDescription.value }
    set { boxedDescription = Box(newValue) }
  }
  package var state = State.down
  /// When the node was marked as down, if that is known. Use `stateSince`.
  package var downAt: Timestamp?
  /// When the node last came back from a loss or a reboot. Nil if it has not since the upgrade to 0.8.0.
  package var returnedAt: Timestamp?
  /// How many of its returns in a row each came within an hour of the one before.
  package var flaps = 0
  /// Why the node is in its state.
  package var message = ""
  package var orderedRestart: OrderedRestart?
  /// The `host:port` at which other nodes reach this node's API and Raft listeners. Empty if it has no such listener.
  package var apiAddress = ""
  package var raftAddress = ""
  /// Why the worker's container runtime is unusable now; empty if it works. While this is set, no new task is placed on
  /// the node, and running tasks continue.
  package var runtimeProblem = ""
  /// A message saying that the disk with the node's images is nearly full; empty otherwise.
  package var diskPressure = ""
  /// In the store, nil means no faults. In a worker's report, nil means that the worker has not checked yet.
  package var faults: NodeFaults?
  /// The fingerprints of the public keys that identify this node: the key of its newest certificate, and the previous
  /// key, which authenticated the renewal request.
  package var keys: [String] = []
  /// The cutoff for accepting a worker's key that is not in `keys`. A restored store lacks the keys issued between the
  /// backup and the restore. A certificate from that period is accepted if it is newer than `keysSince`, or if
  /// `keysSince` is nil. Each write of `keys` sets the cutoff to the time of the latest restore, so no more unknown
  /// keys are accepted. At the next restore, `Refounding` sets the cutoff to the time of that backup.
  package var keysSince: Timestamp?
  /// A manager's Raft member id, which is never reused. 0 for other nodes.
  package var memberID: UInt64 = 0
  /// The fingerprint of the newest CA root under which this node has presented a certificate. Empty if unknown.
  package var authority = ""
  /// Whether the node is to be removed as soon as it is no longer a Raft member.
  package var leaving = false
  /// Whether the node may leave the Raft group even if the remaining members then lose their quorum.
  package var forced = false
  /// The address blocks from which the node and its tasks get their addresses. Empty outside the cluster network.
  package var blocks: [IPv4Subnet] = []
  /// The number of the node's relay subnet (see `ClusterRange`). Nil unless the node relays traffic for other nodes.
  package var relayLane: Int?
  /// Maps image names to whether the image exists for the node's platform. The leader checks images only in a cluster
  /// with mixed architectures. An image without an entry is assumed to work.
  package var imageSupport: [String: Bool] = [:]
  /// The paths that some service requires and that this node lacks, although another node may have them.
  package var missingPaths: Set<String> = []
  /// Sorted by checkout.
  package var followers: [Follower] = []
  package var unknown = UnknownFields()

  package init(id: NodeID, roles: Set<Role>, description: NodeDescription) {
    self.id = id
    self.roles = roles
    boxedDescription = Box(description)
  }

  /// When a node that is down went down. For any other node, the last change of its record.
  package var stateSince: Timestamp { (state == .down || isExpectedBack ? downAt : nil) ?? meta.updatedAt }
  /// Whether the worker counts as ready only because another one of its outage has returned (`ReturningNodes`).
  package var isExpectedBack: Bool { isWorker && state == .ready && downAt != nil }
  package var isManager: Bool { roles.contains(.manager) }
  package var isWorker: Bool { roles.contains(.worker) }

  package func lacksPlatform(of container: ContainerSpec) -> Bool { imageSupport[container.image] == false }

  /// Whether the node has the container's devices, and a processor architecture that can run its image.
  package func hasHardware(for container: ContainerSpec) -> Bool {
    !lacksPlatform(of: container) && missingDevice(of: container) == nil
  }
}

/// The facts that a worker reports about its machine.
@usableFromInline
package struct NodeDescription: Hashable, Sendable {
  package var hostname: String
  package var os: String
  /// The OCI name of the architecture, such as `amd64` or `arm64`.
  package var architecture: String
  package var resources: Resources
  /// The container runtime and its version, such as `containerd 1.6.20`.
  package var runtimeVersion: String
  package var warrenVersion: String
  package var kernel: String
  package var featureLevel = FeatureLevel.current
  package var underlay: Underlay?
  /// The ports on which Warren itself listens on this node, and which it can free for tasks that publish them.
  package var ownPorts: [OwnPort] = []
  /// The node's VRRP state for the floating address. Nil unless the node has been sent an `AddressPlan`.
  package var floatingAddress: AddressStatus?
  /// The node's data directory. Empty if the node runs no tasks, or has an older version that does not report it.
  package var dataDirectory = ""
  /// Nil if the node runs no tasks, or runs an older version that does not report its devices.
  package var devices: NodeDevices?
  /// An id that changes when the machine restarts; empty before 0.6.0.
  package var bootID = ""
  /// For how long the node was away before its daemon started. Nil if the previous daemon stopped in order.
  package var outage: Duration?
  /// When the node's daemon started. It grows with each start, so it also identifies that daemon. Nil before 0.8.0.
  package var startedAt: Timestamp?
  /// No daemon ran on the node from this time until `startedAt`. Nil if that is unknown, or was only for a moment.
  package var absentSince: Timestamp?
  package var unknown = UnknownFields()

  package init(
    hostname: String, os: String = "linux", architecture: String = "amd64", resources: Resources = Resources(),
    runtimeVersion: String = "",
    warrenVersion: String = "", kernel: String = ""
  ) {
    self.hostname = hostname
    self.os = os
    self.architecture = architecture
    self.resources = resources
    self.runtimeVersion = runtimeVersion
    self.warrenVersion = warrenVersion
    self.kernel = kernel
  }
}

extension NodeDescription {
  /// The directory in which the node keeps a volume's files. Nil if the node reports no data directory.
  package func mountpoint(ofData dataID: String) -> String? {
    dataDirectory.isEmpty ? nil : "\(dataDirectory)/volumes/\(dataID)/data"
  }
}

/// An amount of CPU and memory: a node's total, or a task's reservation or limit. Zero means that no amount is set.
package struct Resources: Hashable, Sendable {
  /// Billionths of a core.
  package var nanoCPUs: Int64
  package var memoryBytes: Int64
  package var unknown = UnknownFields()

  package init(nanoCPUs: Int64 = 0, memoryBytes: Int64 = 0) {
    self.nanoCPUs = nanoCPUs
    self.memoryBytes = memoryBytes
  }

  /// Saturating addition, so that absurdly large amounts cannot crash the process with an overflow.
  package static func + (left: Self, right: Self) -> Self {
    let (cpus, tooManyCPUs) = left.nanoCPUs.addingReportingOverflow(right.nanoCPUs)
    let (memory, tooMuchMemory) = left.memoryBytes.addingReportingOverflow(right.memoryBytes)
    return Resources(nanoCPUs: tooManyCPUs ? .max : cpus, memoryBytes: tooMuchMemory ? .max : memory)
  }
}
