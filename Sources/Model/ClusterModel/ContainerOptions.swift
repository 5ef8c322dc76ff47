/// The settings of a container that few services need.
package struct ContainerOptions: Hashable, Sendable {
  package enum PullPolicy: String, Sendable, CaseIterable {
    /// Each revision asks the registry what its tag means.
    case always
    case missing, never
  }

  /// Where output goes besides the task's log files.
  package enum LogDriver: String, Sendable, CaseIterable, Codable { case local, journald }

  /// Stands for the node's own address in `extraHosts`.
  package static let hostGateway = "host-gateway"

  /// All capabilities and devices, and no seccomp, AppArmor or masked paths.
  package var isPrivileged = false
  /// `KEY=VALUE`.
  package var sysctls: [String] = []
  /// `NAME=ADDRESS`.
  package var extraHosts: [String] = []
  /// For names outside the cluster, instead of the node's.
  package var dns: [String] = []
  package var dnsSearch: [String] = []
  package var dnsOptions: [String] = []
  package var groups: [String] = []
  /// 0 means 64 MiB.
  package var shmBytes: Int64 = 0
  package var hasTTY = false
  package var keepsStdinOpen = false
  package var sharesHostPID = false
  package var sharesHostIPC = false
  /// `seccomp=unconfined`, `systempaths=unconfined` or `apparmor=PROFILE`.
  package var securityOptions: [String] = []
  /// `c 189:* rmw`.
  package var deviceCgroupRules: [String] = []
  package var pullPolicy = PullPolicy.always
  /// 0 means the default.
  package var logMaxBytes: Int64 = 0
  package var logMaxFiles = 0
  /// Nil means the node's default.
  package var logDriver: LogDriver?
  /// Names its entries in the journal. Empty means the service's name.
  package var logTag = ""
  /// Where the socket of the read-only Docker API is mounted.
  package var dockerAPIPaths: [String] = []
  /// That API shows the containers of the task's node, with their logs and statistics.
  package var readsDockerLogs = false
  /// `80/tcp`, besides the image's. They only tell that API's clients where it listens.
  package var exposedPorts: [String] = []
  /// The container's own files last until its task is replaced. Otherwise each attempt starts from the image.
  package var keepsFiles = false
  /// Variables of the image that are removed.
  package var unsetEnv: [String] = []
  /// The CPU weight, relative to 1024. With 0 it follows from the reservation.
  package var cpuShares = 0
  /// Memory and swap together; 0 means no swap, and -1 unlimited swap.
  package var memorySwapBytes: Int64 = 0
  package var oomScoreAdjust = 0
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
      + [unsetEnv, [logTag]] + (postStart + preStop).map(\.texts)
      + livePaths.map { [$0.nodeID.rawValue, $0.source, $0.target] + $0.copyTargets }
  }

  /// containerd gives a container with a log driver no open input but through a terminal.
  package var needsTerminal: Bool { hasTTY || keepsStdinOpen }

  package func isUnconfined(by mechanism: String) -> Bool {
    isPrivileged || securityOptions.contains("\(mechanism)=unconfined")
  }
}

/// `TYPE MAJOR:MINOR ACCESS`: https://docs.kernel.org/admin-guide/cgroup-v1/devices.html
package struct DeviceCgroupRule {
  package let type: String
  /// Nil means any.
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
