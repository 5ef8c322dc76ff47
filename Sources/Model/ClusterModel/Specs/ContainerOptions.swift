/// The settings of a container that few services need.
package struct ContainerOptions: Hashable, Sendable {
  package enum PullPolicy: String, Sendable, CaseIterable {
    /// Each new revision resolves the tag at the registry again.
    case always
    case missing, never
  }

  /// Where a container's output goes in addition to the task's log files.
  package enum LogDriver: String, Sendable, CaseIterable, Codable {
    case local, journald, gelf
    /// No output is kept or sent on.
    case discard = "none"
  }

  /// The placeholder for the node's own address in `extraHosts`.
  package static let hostGateway = "host-gateway"

  /// Whether the container gets all capabilities and devices, and runs without seccomp, AppArmor or masked paths.
  package var isPrivileged = false
  /// Kernel parameters, each as `KEY=VALUE`.
  package var sysctls: [String] = []
  /// Additional entries of `/etc/hosts`, each as `NAME=ADDRESS`.
  package var extraHosts: [String] = []
  /// The DNS servers for names outside the cluster. They replace the node's servers.
  package var dns: [String] = []
  package var dnsSearch: [String] = []
  package var dnsOptions: [String] = []
  package var groups: [String] = []
  /// The size of `/dev/shm`. 0 means 64 MiB.
  package var shmBytes: Int64 = 0
  package var hasTTY = false
  package var keepsStdinOpen = false
  package var sharesHostPID = false
  package var sharesHostIPC = false
  /// `seccomp=unconfined`, `systempaths=unconfined` or `apparmor=PROFILE`.
  package var securityOptions: [String] = []
  /// Device cgroup rules, such as `c 189:* rmw`.
  package var deviceCgroupRules: [String] = []
  package var pullPolicy = PullPolicy.always
  /// The size limit of one log file. 0 means the default.
  package var logMaxBytes: Int64 = 0
  package var logMaxFiles = 0
  /// Nil means the node's default.
  package var logDriver: LogDriver?
  /// The tag of the container's entries in journald or GELF. Empty means the driver's default.
  package var logTag = ""
  /// Where the driver `gelf` sends to, as `udp://HOST:PORT`.
  package var logAddress = ""
  /// The keys of the container's labels that the driver `gelf` adds to each message.
  package var logLabels: [String] = []
  /// Where the socket of the read-only Docker API is mounted.
  package var dockerAPIPaths: [String] = []
  /// Whether the Docker API also shows the containers on the task's node, with their logs and statistics.
  package var readsDockerLogs = false
  /// Ports that the container exposes in addition to those of its image, such as `80/tcp`. They are not published; they
  /// only tell clients of the Docker API where the container listens.
  package var exposedPorts: [String] = []
  /// Whether a restarted container keeps its writable layer. If false, each restart begins with the image's files.
  package var keepsFiles = false
  /// The names of the environment variables to remove from those that the image sets.
  package var unsetEnv: [String] = []
  /// The CPU weight, relative to 1024. 0 means that the weight is derived from the CPU reservation.
  package var cpuShares = 0
  /// The limit on memory and swap together. 0 means no swap, and -1 means unlimited swap.
  package var memorySwapBytes: Int64 = 0
  package var oomScoreAdjust = 0
  /// The steps that have to complete before a new revision of the service gets its first task.
  package var preStart: [LifecycleHook] = []
  package var postStart: [LifecycleHook] = []
  package var preStop: [LifecycleHook] = []
  package var livePaths: [LivePath] = []
  package var unknown = UnknownFields()

  package init() {}

  var lists: [[String]] {
    [
      sysctls, extraHosts, dns, dnsSearch, dnsOptions, groups, securityOptions, deviceCgroupRules, dockerAPIPaths,
      exposedPorts,
    ]
      + [unsetEnv, [logTag, logAddress], logLabels] + (preStart + postStart + preStop).map(\.texts)
      + livePaths.map { [$0.nodeID.rawValue, $0.source, $0.target] + $0.copyTargets }
  }

  /// Nil if `logAddress` is not valid.
  package var logReceiver: HostPort? {
    guard logAddress.hasPrefix("udp://"), logAddress.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else { return nil }
    return HostPort(String(logAddress.dropFirst("udp://".count)))
  }

  /// Whether the container needs a TTY. When output goes to a log driver, containerd can keep stdin open only on a TTY.
  package var needsTerminal: Bool { hasTTY || keepsStdinOpen }

  package func isUnconfined(by mechanism: String) -> Bool {
    isPrivileged || securityOptions.contains("\(mechanism)=unconfined")
  }
}

/// A parsed rule of the form `TYPE MAJOR:MINOR ACCESS`: https://docs.kernel.org/admin-guide/cgroup-v1/devices.html
package struct DeviceCgroupRule {
  package let type: String
  /// The device's major number; nil matches any.
  package let major: Int64?
  package let minor: Int64?
  package let access: String

  package init?(_ text: String) {
    guard let match = text.wholeMatch(of: /([abc]) ([0-9]{1,9}|\*):([0-9]{1,9}|\*) ([rwm]{1,3})/) else { return nil }
    (type, major, minor, access) = (String(match.1), Int64(match.2), Int64(match.3), String(match.4))
  }
}

extension String {
  /// The parts before and after the first `=`.
  package var keyAndValue: (key: String, value: String) {
    (String(prefix { $0 != "=" }), String(drop { $0 != "=" }.dropFirst()))
  }
}
