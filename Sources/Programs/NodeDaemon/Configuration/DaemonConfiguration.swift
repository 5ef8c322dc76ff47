import ClusterModel
import ClusterSecurity
import Consensus
import Glibc
import ProgramSupport
import Worker

/// A daemon's settings, validated once and completed with defaults.
struct DaemonConfiguration: Sendable {
  let nodeID: NodeID
  let dataDirectory: String
  let isManager: Bool
  let runsContainers: Bool
  /// The addresses that other nodes dial.
  let raftAddress: HostPort
  let apiAddress: HostPort
  /// The addresses to listen on. An empty host means every address of the machine.
  let raftListener: HostPort
  let apiListener: HostPort
  /// Warren's ports that the user did not set explicitly. Only these can be given up to a task that publishes them.
  let defaultPorts: [OwnPort]
  let socket: String
  let labels: [String: String]
  /// The CPU and memory that containers may use. Nil means all that the machine has.
  let nanoCPUs: Int64?
  let memoryBytes: Int64?
  let containerdAddress: String?
  let containerdNamespace: String
  /// WireGuard's UDP port. Nil means 51820, or the next free port.
  let meshPort: UInt16?
  let subnet: String
  let bridge: String
  /// The DNS servers for containers. Empty means the machine's own resolvers.
  let nameServers: [String]
  /// The address that serves metrics and health; nil if they are not served.
  let metricsAddress: HostPort?
  /// Whether `--metrics-addr` was given. The daemon then fails if it cannot listen there.
  let metricsAddressIsRequired: Bool
  /// The name of the Raft timing profile: `lan` or `wan`.
  let raftProfile: String
  let raftTiming: RaftTiming
  /// How long a node may be silent before it counts as down.
  let nodeDownAfter: Duration
  /// Whether the node's tasks are moved to other nodes before the daemon stops.
  let drainsOnStop: Bool
  let logDriver: ContainerOptions.LogDriver
  let keepsUsageHistory: Bool
  /// Read before the recorder starts, because that overwrites the evidence.
  let outage: Duration?
  /// Read before the mark is renewed.
  let start: (startedAt: Timestamp, absentSince: Timestamp?)

  var directory: DataDirectory { DataDirectory(dataDirectory) }
  var security: SecurityDirectory { directory.security }

  /// - Throws: `invalidArgument` naming the option that is wrong.
  init(
    nodeID: NodeID, dataDirectory: String, settings: DaemonSettings,
    hostname: String = DaemonConfiguration.hostname(), isManager: Bool = true
  ) throws {
    self.nodeID = nodeID
    self.dataDirectory = dataDirectory
    self.isManager = isManager
    runsContainers = !isManager || settings.managerOnly != true
    let raft = try HostPort(
      parsing: settings.bindAddress ?? "\(hostname):\(settings.number(of: .raft))", option: "--bind-addr")
    raftAddress = HostPort(host: try Self.advertised(settings, raft, hostname), port: raft.port)
    raftListener = raft.listened
    let api = try HostPort(
      parsing: settings.apiAddress ?? "\(hostname):\(settings.number(of: .api))", option: "--api-addr")
    apiAddress = HostPort(host: try Self.advertised(settings, api, hostname), port: api.port)
    apiListener = api.listened
    defaultPorts = [
      settings.apiAddress == nil ? OwnPort.api : nil, settings.bindAddress == nil ? .raft : nil,
      settings.metricsAddress == nil ? .metrics : nil, settings.meshPort == nil ? .mesh : nil,
    ].compactMap(\.self).filter { settings.number(of: $0) == $0.port }
    raftProfile = settings.raftProfile ?? "lan"
    raftTiming = raftProfile == "wan" ? .wan : .lan
    nodeDownAfter = .seconds(settings.nodeDownSeconds ?? 10)
    guard nodeDownAfter >= .seconds(2) else {
      throw WarrenError(
        .invalidArgument, "--node-down must be at least 2s: a worker sends four heartbeats in that time")
    }
    drainsOnStop = settings.drainsOnStop ?? false
    logDriver = settings.logDriver ?? .local
    keepsUsageHistory = settings.keepsUsageHistory ?? true
    outage = keepsUsageHistory ? UsageRecorder.outage(in: "\(dataDirectory)/usage", now: .now) : nil
    start = AliveMark(in: dataDirectory).start(now: .now)
    socket = settings.socket ?? DaemonSocket.defaultPath
    guard socket.hasPrefix("/") else {
      throw WarrenError(.invalidArgument, "--socket \(socket) must be an absolute path")
    }
    guard socket.utf8.count <= 100 else {
      throw WarrenError(.invalidArgument, "--socket \(socket) is too long for a unix socket; use at most 100 bytes")
    }
    labels = settings.labels ?? [:]
    try LabelRules.validate(labels, of: "node")
    nanoCPUs = settings.nanoCPUs
    if let nanoCPUs, nanoCPUs <= 0 {
      throw WarrenError(.invalidArgument, "--cpu must be more than 0; leave it out for all the machine has")
    }
    memoryBytes = settings.memoryBytes
    if let memoryBytes, memoryBytes < 4 << 20 {
      throw WarrenError(.invalidArgument, "--memory must be at least 4MiB; leave it out for all the machine has")
    }
    containerdAddress = settings.containerdAddress
    containerdNamespace = try Self.name(
      settings.containerdNamespace ?? "warren", option: "--containerd-namespace", longest: 76)
    meshPort = settings.meshPort
    if meshPort == 0 { throw WarrenError(.invalidArgument, "--mesh-port 0 is not a port; use 1 to 65535") }
    // Nodes created by 0.2.0 or earlier have no stored subnet; see `chooseSubnet`.
    subnet = settings.subnet ?? "10.88.0.0/16"
    try Self.check(subnet: subnet)
    bridge = try Self.name(settings.bridge ?? "warren0", option: "--bridge", longest: 15)
    nameServers = settings.nameServers ?? []
    if let wrong = nameServers.first(where: { !Self.isReachableFromContainers($0) }) {
      throw WarrenError(
        .invalidArgument,
        "--dns '\(wrong)' is not an IPv4 address that containers reach; their own loopback is not this machine's")
    }
    metricsAddressIsRequired = settings.metricsAddress != nil
    metricsAddress =
      settings.metricsAddress == "off"
      ? nil : try HostPort(parsing: settings.metricsAddress ?? "127.0.0.1:9090", option: "--metrics-addr")
  }

  private static func isReachableFromContainers(_ nameServer: String) -> Bool {
    let isIPv4 = IPAddressText.isValid(nameServer) && !nameServer.contains(":")
    let isLoopback = nameServer.hasPrefix("127.")
    return isIPv4 && !isLoopback
  }

  /// Returns the host that other nodes dial to reach a listener on `address`.
  private static func advertised(_ settings: DaemonSettings, _ address: HostPort, _ hostname: String) throws -> String {
    guard let host = settings.advertiseAddress else { return address.isWildcard ? hostname : address.host }
    if host.count(where: { $0 == ":" }) == 1 {
      throw WarrenError(.invalidArgument, "--advertise-addr \(host.quoted) has a port; give only the host")
    }
    let checked = try HostPort(
      parsing: host.contains(":") && !host.hasPrefix("[") ? "[\(host)]:1" : "\(host):1", option: "--advertise-addr")
    guard !checked.isWildcard else {
      throw WarrenError(.invalidArgument, "--advertise-addr '\(host)' is unreachable for other nodes; name one")
    }
    return checked.host
  }

  static func nodeID(_ text: String?) throws -> NodeID {
    NodeID(try name(text ?? hostname(), option: "--node-id", longest: 63))
  }

  static func hostname() -> String {
    var buffer = [CChar](repeating: 0, count: 256)
    guard gethostname(&buffer, buffer.count - 1) == 0 else { return "localhost" }
    let name = String(nulTerminated: buffer)
    return name.isEmpty ? "localhost" : name
  }

  private static func name(_ text: String, option: String, longest: Int) throws -> String {
    let allowed = text.unicodeScalars.allSatisfy {
      $0.isASCII
        && ($0.properties.isAlphabetic || $0.properties.numericType != nil || "-_.".unicodeScalars.contains($0))
    }
    let edges = [text.first, text.last].allSatisfy { $0.map { $0.isLetter || $0.isNumber } ?? false }
    guard allowed, edges, text.utf8.count <= longest else {
      throw WarrenError(
        .invalidArgument,
        "\(option) '\(text)' is not a name; use 1 to \(longest) letters, digits, '-', '_' and '.', with a letter or digit at both ends"
      )
    }
    return text
  }

  private static func check(subnet: String) throws {
    let parts = subnet.fields(separator: "/")
    guard parts.count == 2, IPAddressText.isValid(String(parts[0])), !parts[0].contains(":"), let bits = Int(parts[1]),
      (8...29).contains(bits)
    else {
      throw WarrenError(
        .invalidArgument, "--cni-subnet '\(subnet)' is not an IPv4 network of /8 to /29; use for example 10.87.0.0/16")
    }
  }
}
