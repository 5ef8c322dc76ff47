import ClusterModel
import HostNetwork

/// The facts collected about a machine, which `DoctorRules` evaluates.
struct DoctorFacts: Sendable, Equatable {
  /// The result of trying out a feature.
  enum Trial: Sendable, Equatable {
    /// The feature works. The string is the test's output, such as a version.
    case works(String = "")
    case fails(String)
    /// The trial could not be run, for the given reason.
    case untried(String)
  }

  struct Cgroups: Sendable, Equatable {
    /// The cgroup version, 1 or 2; 0 if no cgroups are mounted.
    var version: Int
    /// Whether a cgroup v2 tree is mounted beside the v1 controllers.
    var isHybrid = false
    var missing: [ResourceControl] = []
  }

  struct Containerd: Sendable, Equatable {
    var binary: String?
    var socket: String
    var answer: Trial
    /// Whether Warren starts and supervises containerd, instead of using the system's instance.
    var isOwn = false
  }

  struct Port: Sendable, Equatable {
    var number: UInt16
    var use: String
    /// The program that listens on the port, if any.
    var holder: String?
  }

  struct Disk: Sendable, Equatable {
    /// The data directory, or the nearest folder above it that exists.
    var path: String
    var freeBytes: Int64
    /// The number of free inodes; nil if the file system does not count them.
    var freeFiles: Int64?
    var isReadOnly = false
    /// Whether a daemon runs, but has long failed to renew its `AliveMark`.
    var isStalled = false
  }

  struct Clock: Sendable, Equatable {
    /// The machine's time, in seconds since 1970.
    var now: Int64
    /// Whether the kernel regards the clock as synchronised; nil if the kernel cannot be asked.
    var isSynchronised: Bool?
    /// Whether the machine knows the time at boot, from a hardware clock, its hypervisor or a file.
    var survivesBoot = true
  }

  /// The facts about the unprivileged LXC or Incus container in which Warren is running.
  struct Guest: Sendable, Equatable {
    var idCount: Int
    var nesting: Trial
    var hasTunDevice: Bool
  }

  var isRoot: Bool
  var kernel: String
  var overlay: Trial
  var links: Trial
  var packetRules: Trial
  /// The kinds of namespace that the kernel supports, as listed in `/proc/self/ns`.
  var namespaces: Set<String>
  var hasSeccomp: Bool
  var cgroups: Cgroups
  var containerd: Containerd
  /// Whether runc is installed. Warren uses no other OCI runtime.
  var hasRunc: Bool
  /// The helper programs that are installed.
  var tools: Set<String>
  /// Whether IP forwarding is on. Warren turns it on when it starts.
  var forwards: Bool
  /// Whether the containers' bridge exists.
  var hasBridge: Bool
  /// Why the container subnet cannot be used on this machine; nil if it can.
  var subnetProblem: String?
  /// Whether Podman or Buildah is installed and its default subnet, 10.88.0.0/16, overlaps the node's.
  var sharesSubnetWithPodman: Bool
  /// The firewall rules of other programs that drop containers' packets; nil if they cannot be determined.
  var forwardFilters: [ForwardFilter]?
  /// Whether this machine's resolver configuration or `--dns` names a DNS server.
  var hasNameServer: Bool
  var ports: [Port]
  /// Nil if the data directory's file system cannot be examined.
  var disk: Disk?
  var clock: Clock
  /// The firewall chains that block the API and Raft ports for other nodes.
  var inputFilters: [InputFilter] = []
  /// The firewall chains that block WireGuard's UDP port.
  var meshFilters: [InputFilter] = []
  var probeFilter: ProbeFilter?
  var ipv4OnlyFilter: IPv4OnlyFilter?
  var kernelWireGuard = Trial.untried("needs root")
  /// The daemon's network report; nil if no daemon has run since the machine booted.
  var network: NetworkReport?
  /// The routes of this machine that are not Warren's.
  var routes: [IPv4Subnet] = []
  var yieldedPorts: [OwnPort] = []
  /// For each of Warren's ports whose fallback port is blocked, the firewall chain that blocks it.
  var secondPortFilters: [OwnPort: InputFilter] = [:]
  /// The VRRP instance, if keepalived is running for the floating address.
  var vrrp: VRRPInstance?
  var vrrpFilter: VRRPFilter?
  /// The facts about the LXC or Incus container that Warren runs in; nil outside a user namespace.
  var guest: Guest?
  /// The version of restic, if it is too old for backups.
  var outdatedRestic: String?
  var kernelLimits: [KernelLimit] = []
  /// Whether the WireGuard device exists now. `network` is only the daemon's last report.
  var hasMeshDevice = true
}
