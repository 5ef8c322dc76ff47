import ArgumentParser
import ClusterModel
import CommandKit
import NodeDaemon

/// The options of a manager's daemon, which may also run containers.
struct DaemonOptions: ParsableArguments {
  enum RaftProfile: String, Choice { case lan, wan }

  @OptionGroup var node: NodeOptions

  @Option(help: ArgumentHelp("Raft address, for the other managers (default: HOSTNAME:7946).", valueName: "host:port"))
  var bindAddr: String?
  @Option(
    help: ArgumentHelp(
      "API address. With a host name it listens on all interfaces (default: HOSTNAME:8080).",
      valueName: "host:port"))
  var apiAddr: String?
  @Option(
    help: ArgumentHelp("Host that other nodes dial, if it differs from the listening addresses.", valueName: "host"))
  var advertiseAddr: String?
  @Flag(help: "Run no containers here.") var managerOnly = false
  @Option(help: "Raft's timeouts: lan, or wan for managers that are far apart.") var raftProfile: RaftProfile?
  @Option(
    help: ArgumentHelp("Unix socket to serve the API on (default: /run/warren/warren.sock).", valueName: "path"),
    completion: .file())
  var socket: String?
  @Option(
    durationHelp:
      "Time without a heartbeat after which a node's tasks are replaced; the same on all managers (default: 10s).")
  var nodeDown: Duration?
  @Option(
    help: ArgumentHelp(
      "Addresses for all tasks and services, /8 to /20; it cannot be changed later (default: 10.72.0.0/13, if that is free).",
      valueName: "cidr"),
    transform: ClusterRange.init)
  var clusterRange: ClusterRange?

  var invocation: DaemonInvocation {
    var invocation = node.invocation
    invocation.addresses.bindAddress = bindAddr
    invocation.addresses.apiAddress = apiAddr
    invocation.addresses.advertiseAddress = advertiseAddr
    invocation.managerSettings.managerOnly = managerOnly ? true : nil
    invocation.managerSettings.socket = socket
    invocation.managerSettings.raftProfile = raftProfile?.rawValue
    invocation.managerSettings.nodeDownSeconds = nodeDown.map { $0 / .seconds(1) }
    invocation.clusterRange = clusterRange
    return invocation
  }

  func run(_ command: Daemon.Command) async throws { try await Daemon.run(command, invocation, logger: node.logger()) }
}
