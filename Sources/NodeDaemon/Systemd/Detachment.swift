import ClusterModel
import ClusterSecurity
import FoundationEssentials
import Glibc
import ProgramSupport

/// `--detach`: hands the node of a data directory to systemd.
///
/// The command that makes the node goes on as `warren start --detach`. The exec releases its locks and ports for the unit.
package enum Detachment {
  /// Tells that second command that the node is new, and so is to be removed if it does not start.
  private static let marker = "WARREN_NEW_NODE"
  private static let contactTimeout = Duration.seconds(60)

  /// - Returns: only what went wrong.
  static func goOn(_ invocation: DaemonInvocation, created: Daemon.Command?) -> WarrenError {
    switch created {
    case .initCluster: setenv(marker, "cluster", 1)
    case .joinManager, .startWorker: setenv(marker, "node", 1)
    case .start, nil: setenv(marker, "", 1)
    }
    return Succession.restart(invocation, adding: ["--detach"])
  }

  /// Whether this process is that second command.
  static var hasBegun: Bool { getenv(marker) != nil }

  static func finish(_ invocation: DaemonInvocation) async throws {
    let (directory, created) = (DataDirectory(invocation.dataDir), Environment.process[marker] ?? "")
    do {
      try await SystemdUnit.enable(for: directory, logArguments: invocation.logArguments, program: try WorkerNode.ownProgram())
      if !created.isEmpty { try await awaitContact() }
    } catch let error as WarrenError where !created.isEmpty {
      try? await SystemdUnit.disable()
      let silent = Console(write: { _ in }, note: { _ in })
      try? await NodeDeparture(dataDir: invocation.dataDir, force: true, console: silent) { _, _ in }.run()
      throw WarrenError(error.code, "\(error.message); the new node was removed again")
    }
    let identity = try directory.credentials()?.identity
    let (node, isManager) = (identity?.node.rawValue ?? "", identity?.role != .worker)
    let head =
      created == "cluster"
      ? "Cluster initialized successfully"
      : created.isEmpty ? "Node resumed: \(node)" : "\(isManager ? "Manager" : "Worker") joined the cluster: \(node)"
    let socket = try directory.settings()?.socket.map { " --socket \($0)" } ?? ""
    let next =
      isManager
      ? ["warren stack deploy -c compose.yaml NAME\(socket)", "warren cluster join-token worker\(socket)"] : ["warren node list    (on a manager)"]
    let lines = [
      "✓ \(head)", "  Cluster ID: \(identity?.cluster.rawValue ?? "")", "  Node ID: \(node)", "  Log: journalctl -u warren", "", "Next steps:",
    ]
    for line in lines + next.map({ "  \($0)" }) { invocation.console.line(line) }
  }

  /// A daemon counts as started without a manager in reach, but a new node must have reached one.
  private static func awaitContact() async throws {
    let deadline = ContinuousClock.now + contactTimeout
    while case let status = try await SystemdUnit.property("StatusText"), status != SystemdNotifier.inContact {
      if ContinuousClock.now > deadline {
        throw WarrenError(.deadlineExceeded, "the daemon has \(status); check the addresses and the firewall, and see: journalctl -u warren")
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }
}
