import ClusterModel
import OCI

/// The node properties that a container's OCI spec depends on. They are read in advance, so `SpecBuilder` does no I/O.
struct NodeFacts: Sendable {
  /// The CPU architecture, named as in image platforms: `amd64`, `arm64`….
  var architecture: String
  /// Whether only the unified hierarchy (v2) is mounted.
  var cgroupV2: Bool
  /// The limits that the kernel cannot enforce. They are left out of the spec, because the runtime would refuse it.
  var missingControls: [ResourceControl] = []
  /// The highest hard limit containerd's children may set, by rlimit name (`RLIMIT_NOFILE`).
  var hardLimits: [String: UInt64]
  /// The capabilities that containerd can pass on to containers.
  var capabilities: Set<String>
  /// The lowest `oom_score_adj` containerd's children may set.
  var minimumOOMScoreAdjust: Int
  /// Absolute path of a static init program; nil when none is installed.
  var initProgram: String?
  /// Whether the kernel supports recursive read-only mounts.
  var hasRecursiveReadOnly = false
  /// The highest group id that `ping_group_range` accepts, which is lower in a user namespace.
  var highestGroupID = Int(Int32.max)
  /// The name of the containers' AppArmor profile; nil if AppArmor is off.
  var appArmorProfile: String?
  /// The devices that each `--device` option grants, keyed by host path. A folder maps to all the devices in it.
  var devices: [String: [RuntimeSpec.Device]] = [:]
  /// The edits that the container's CDI devices require. Their device files are in `devices`.
  var cdiEdits: [CDISpec.Edits] = []
  /// The node's devices; filled in only for a privileged container.
  var allDevices: [RuntimeSpec.Device] = []
}
