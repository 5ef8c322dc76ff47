/// One machine running `warren`.
package struct ClusterNode: Hashable, Sendable, Identifiable {
  package enum Role: UInt8, Sendable, CaseIterable { case manager = 1, worker }
  package enum State: UInt8, Sendable { case ready = 1, down }
  /// Whether the scheduler may place tasks here; draining moves away what runs.
  package enum Availability: UInt8, Sendable { case active = 1, drain }

  package var id: NodeID
  package var meta = Meta()
  package var roles: Set<Role>
  /// Set by people; the worker's own `--label`s are in here too.
  package var labels: [String: String] = [:]
  package var availability = Availability.active
  /// While it drains: until then a task may stay until the one that takes its place runs. Nil: no longer at all.
  package var drainDeadline: Timestamp?
  /// While it drains: an administrator wants it so, and the node itself cannot end it.
  package var drainedByAdministrator = false
  package var description: NodeDescription
  package var state = State.down
  /// Why the node is in its state.
  package var message = ""
  package var orderedRestart: OrderedRestart?
  /// `host:port` of this node's listeners as others dial them; empty when it has none.
  package var apiAddress = ""
  package var raftAddress = ""
  /// Why the worker's container runtime cannot be used now; empty when it can. Nothing is placed here then; what runs
  /// goes on.
  package var runtimeProblem = ""
  /// Set while the disk that holds its images is nearly full.
  package var diskPressure = ""
  /// Nil in the store when there are none, and in a worker's report before its first check.
  package var faults: NodeFaults?
  /// Fingerprints of the public keys whose certificates are this node's: of its newest, and of the one it renewed that
  /// with.
  package var keys: [String] = []
  /// When the cluster had last been restored from a backup as `keys` was written: of certificates from before that,
  /// only those of these keys are the node's. Nil when it had not been.
  package var keysSince: Timestamp?
  /// A manager's number among the members of Raft, never used again; 0 for others.
  package var memberID: UInt64 = 0
  /// Pin of the newest authority of which it has shown a certificate; empty when that is not known.
  package var authority = ""
  /// To be removed, once it is no member of Raft any more.
  package var leaving = false
  /// It may cease to be a member of Raft though that costs the others their quorum.
  package var forced = false
  /// Its own address and those of its tasks come from these. None while it is outside the cluster network.
  package var blocks: [IPv4Subnet] = []
  /// Set if it relays between nodes that cannot reach each other.
  package var relayLane: Int?
  package var unknown = UnknownFields()

  package init(id: NodeID, roles: Set<Role>, description: NodeDescription) {
    self.id = id
    self.roles = roles
    self.description = description
  }

  package var isManager: Bool { roles.contains(.manager) }
  package var isWorker: Bool { roles.contains(.worker) }
}

/// What a worker found out about its machine.
package struct NodeDescription: Hashable, Sendable {
  package var hostname: String
  package var os: String
  /// In the words of OCI platforms: `amd64`, `arm64`.
  package var architecture: String
  package var resources: Resources
  /// `containerd 1.6.20`.
  package var runtimeVersion: String
  package var warrenVersion: String
  package var kernel: String
  package var featureLevel = FeatureLevel.current
  package var underlay: Underlay?
  /// The ports that it can yield to tasks.
  package var ownPorts: [OwnPort] = []
  /// Nil unless it has a plan for the floating address.
  package var floatingAddress: AddressStatus?
  /// Empty for a node that runs no tasks, or an older version.
  package var dataDirectory = ""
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
  /// Where the node keeps the files of a volume; nil if it does not say.
  package func mountpoint(ofData dataID: String) -> String? {
    dataDirectory.isEmpty ? nil : "\(dataDirectory)/volumes/\(dataID)/data"
  }
}

/// CPU and memory: a node's total, a task's reservation or limit. Zero means "none given".
package struct Resources: Hashable, Sendable {
  /// Billionths of a core.
  package var nanoCPUs: Int64
  package var memoryBytes: Int64
  package var unknown = UnknownFields()

  package init(nanoCPUs: Int64 = 0, memoryBytes: Int64 = 0) {
    self.nanoCPUs = nanoCPUs
    self.memoryBytes = memoryBytes
  }

  /// Ends at the largest number instead of beyond it: amounts that no machine has must not end the process.
  package static func + (left: Self, right: Self) -> Self {
    let (cpus, tooManyCPUs) = left.nanoCPUs.addingReportingOverflow(right.nanoCPUs)
    let (memory, tooMuchMemory) = left.memoryBytes.addingReportingOverflow(right.memoryBytes)
    return Resources(nanoCPUs: tooManyCPUs ? .max : cpus, memoryBytes: tooMuchMemory ? .max : memory)
  }
}
