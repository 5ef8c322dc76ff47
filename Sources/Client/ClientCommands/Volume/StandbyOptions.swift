import ArgumentParser
import ClusterModel
import Manifests
import WarrenAPI
import WarrenProto

/// The options of `volume update` that configure a volume's standby copy. Omitted options keep their current values.
struct StandbyOptions: ParsableArguments {
  enum Failover: String, ExpressibleByArgument, CaseIterable {
    case manual, lossless, auto

    var wire: Warren_V1_FailoverMode {
      switch self {
      case .manual: .manual
      case .lossless: .lossless
      case .auto: .auto
      }
    }
  }

  enum Commits: String, ExpressibleByArgument, CaseIterable {
    case sync, async
  }

  @Flag(help: ArgumentHelp("Keep a copy on another node; \(StandbyPolicy.lossWarning).")) var standby = false
  @Option(
    help: ArgumentHelp("The node for the copy (default, or '': one where its services may run).", valueName: "node"))
  var standbyNode: String?
  @Option(durationHelp: "How often changes are copied (default: 1m).")
  var every: Duration?
  @Option(
    help: ArgumentHelp(
      "The standby takes over by itself if that loses nothing (lossless, the default), or up to --max-loss (auto). "
        + "Unless it is manual, \(StandbyPolicy.leaseCost).",
      valueName: "mode"))
  var failover: Failover?
  @Flag(inversion: .prefixedNo, help: "Give PostgreSQL a standby server, or copies (default: a server where possible).")
  var wal: Bool?
  @Option(help: ArgumentHelp("Whether commits wait for that server (default: within 5 ms).", valueName: "mode"))
  var commits: Commits?
  @Option(durationHelp: "With auto, an older standby never takes over by itself (default: 15m).")
  var maxLoss: Duration?
  @Option(durationHelp: "How long a copy may freeze the writers (default: 5s).")
  var maxFreeze: Duration?
  @Option(
    help: ArgumentHelp(
      "The most that copies send per second, such as 2MiB (default, or 0: no limit).", valueName: "size"),
    transform: ByteSize.parseRate)
  var bandwidth: Int64?
  @Flag(help: "End the standby. Its copy goes to the trash.") var noStandby = false
  @Flag(help: "With --no-standby: also while the volume's node is down.") var force = false

  /// Whether a standby is requested. Any standby setting implies `--standby`.
  var isWanted: Bool {
    standby || standbyNode != nil || failover != nil || bandwidth != nil || wal != nil || commits != nil
      || [every, maxLoss, maxFreeze].contains { $0 != nil }
  }

  func validate() throws {
    if noStandby, isWanted { throw ValidationError("--no-standby cannot be combined with --standby or its settings") }
    if wal == false, commits != nil { throw ValidationError("--commits cannot be combined with --no-wal") }
    if force, !noStandby { throw ValidationError("--force needs --no-standby") }
  }

  func fill(_ request: inout Warren_V1_UpdateVolumeRequest) {
    request.removeStandby = noStandby
    request.force = force
    guard isWanted else { return }
    request.standby = .with {
      if let standbyNode { $0.nodeID = standbyNode }
      if let every { $0.interval = every.wire }
      if let failover { $0.failover = failover.wire }
      if let maxLoss { $0.maxLoss = maxLoss.wire }
      if let maxFreeze { $0.maxFreeze = maxFreeze.wire }
      if let bandwidth { $0.bandwidth = bandwidth }
      if let wal = commits == nil ? wal : true { $0.wal = wal }
      if $0.wal, commits != .async { $0.walMode = commits == .sync ? .sync : .required }
    }
  }
}
