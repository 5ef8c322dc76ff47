import ArgumentParser
import ClusterModel
import CommandKit
import Logging
import Manifests
import NodeDaemon
import ProgramSupport

/// The options of any daemon. The node's settings are stored in its data directory, so `warren start` needs no options.
struct NodeOptions: ParsableArguments {
  enum LogFormat: String, Choice { case text, json }
  enum LogDriver: String, Choice { case local, journald }

  @Flag(help: "Hand the node to systemd, and return when it serves.") var detach = false
  @Option(help: ArgumentHelp("Name of this node in the cluster (default: the host name).", valueName: "id")) var nodeID:
    String?
  @Option(
    help: ArgumentHelp("Directory of the node's state and volumes.", valueName: "path"), completion: .directory,
    transform: PathText.parse)
  var dataDir = "/var/lib/warren"

  @Option(
    help: ArgumentHelp("Cores containers may use here (default: the machine's).", valueName: "n"),
    transform: CoreCount.parse) var cpu: Int64?
  @Option(
    help: ArgumentHelp(
      "Memory containers may use here, in GiB or with a unit (default: the machine's).", valueName: "GiB"),
    transform: NodeMemory.parse)
  var memory: Int64?
  @Option(
    help: ArgumentHelp("Label this node, for constraints.", valueName: "key=value"),
    transform: ServiceLabel.init(parsing:)) var label: [ServiceLabel] = []

  @Option(
    help: ArgumentHelp(
      "containerd's socket (default: the system's, else Warren starts a containerd).", valueName: "path"),
    completion: .file())
  var containerdAddress: String?
  @Option(help: ArgumentHelp("Namespace in containerd (default: warren).", valueName: "name")) var containerdNamespace:
    String?
  @Option(
    help: ArgumentHelp(
      "Addresses for containers outside the cluster network (default: 10.87.0.0/16).", valueName: "cidr"))
  var cniSubnet: String?
  @Option(
    help: ArgumentHelp("Name of this node's bridge, and of its nftables tables (default: warren0).", valueName: "name"))
  var bridge: String?
  @Option(
    help: ArgumentHelp(
      "DNS server for names outside the cluster; may be given several times (default: this machine's).", valueName: "ip"
    ))
  var dns: [String] = []
  @Option(
    help: ArgumentHelp("UDP port of the WireGuard mesh (default: 51820, or the next free one).", valueName: "port"))
  var meshPort: UInt16?

  @Flag(inversion: .prefixedNo, help: "Drain the node for up to 5 minutes whenever the daemon stops (default: no).")
  var drain: Bool?

  @Option(
    help: ArgumentHelp("Where metrics and health are served, or off (default: 127.0.0.1:9090).", valueName: "host:port")
  ) var metricsAddr: String?
  @Option(
    help: ArgumentHelp("Lowest level to log: \(Self.levels) (also WARREN_LOG_LEVEL).", valueName: "level"),
    completion: .list(Logger.Level.allCases.map(\.rawValue)), transform: Self.level)
  var logLevel: Logger.Level?
  @Option(help: "How to log: text (key=value) or json.") var logFormat = LogFormat.text
  @Option(help: "Where the output of services that name no log driver goes (default: local).") var logDriver: LogDriver?
  @Flag(inversion: .prefixedNo, help: "Record the usage of services for 'warren stats --since' (default: yes).")
  var usageHistory: Bool?

  var invocation: DaemonInvocation {
    var settings = DaemonSettings.empty
    (settings.nanoCPUs, settings.memoryBytes) = (cpu, memory)
    settings.labels = label.isEmpty ? nil : label.byKey
    (settings.containerdAddress, settings.containerdNamespace) = (containerdAddress, containerdNamespace)
    settings.subnet = cniSubnet
    settings.bridge = bridge
    (settings.nameServers, settings.metricsAddress, settings.drainsOnStop) = (
      dns.isEmpty ? nil : dns, metricsAddr, drain
    )
    settings.meshPort = meshPort
    settings.keepsUsageHistory = usageHistory
    settings.logDriver = logDriver.map { $0 == .journald ? .journald : .local }
    var invocation = DaemonInvocation(dataDir: dataDir, console: Terminal.console)
    (invocation.nodeID, invocation.nodeSettings, invocation.detaches) = (nodeID, settings, detach)
    invocation.logArguments =
      ["--log-format", logFormat.rawValue] + (logLevel.map { ["--log-level", $0.rawValue] } ?? [])
    return invocation
  }

  func logger() -> Logger {
    if detach { return .silent }
    let level = logLevel ?? Environment.process["WARREN_LOG_LEVEL"].flatMap(Logger.Level.init(rawValue:)) ?? .info
    return Logger(label: "warren") { _ in DaemonLogHandler(level: level, json: logFormat == .json) }
  }

  private static let levels = Logger.Level.allCases.map(\.rawValue).joined(separator: ", ")

  private static func level(_ text: String) throws -> Logger.Level {
    guard let level = Logger.Level(rawValue: text.lowercased()) else {
      throw ValueError("'\(text)' is not a level; use \(levels)")
    }
    return level
  }
}
