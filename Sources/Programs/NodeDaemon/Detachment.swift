import ClusterModel
import ClusterSecurity
import FoundationEssentials
import Glibc
import ProgramSupport

/// Implements `--detach`, which runs the node as a systemd service instead of in the foreground.
///
/// After creating the node, the command execs `warren start --detach`. The exec releases the command's locks and ports,
/// so that the systemd unit can take them.
package enum Detachment {
  /// The environment variable that tells `warren start --detach` which kind of node was just created. A new node that
  /// fails to start is removed again, unless it is a joining manager.
  private static let marker = "WARREN_NEW_NODE"
  private static let contactTimeout = Duration.seconds(60)
  private static let cleanupTimeout = Duration.seconds(20)

  /// Execs `warren start --detach`. Returns only if the exec fails.
  static func goOn(_ invocation: DaemonInvocation, created: Daemon.Command?) -> WarrenError {
    switch created {
    case .initCluster: setenv(marker, "cluster", 1)
    case .joinManager: setenv(marker, "manager", 1)
    case .startWorker: setenv(marker, "node", 1)
    case .start, nil: setenv(marker, "", 1)
    }
    return Succession.restart(invocation, adding: ["--detach"])
  }

  /// Whether this process is the `warren start --detach` that `goOn` executed.
  static var hasBegun: Bool { getenv(marker) != nil }

  static func finish(_ invocation: DaemonInvocation) async throws {
    let (directory, created) = (DataDirectory(invocation.dataDir), Environment.process[marker] ?? "")
    do {
      try await SystemdUnit.enable(
        for: directory, logArguments: invocation.logArguments, program: try WorkerNode.ownProgram())
      if !created.isEmpty { try await awaitContact() }
    } catch let error as WarrenError where created == "manager" {
      // Do not remove the new manager: it may already be a Raft voter that the others need for their quorum.
      throw WarrenError(
        error.code,
        "\(error.message); the manager has joined and stays, and finishes by itself once that is fixed "
          + "(see 'warren cluster info'); to take it out again, run on that machine: warren leave --force")
    } catch let error as WarrenError where !created.isEmpty {
      let outcome = await removeNewNode(directory, hasJoined: created == "node")
      throw WarrenError(error.code, "\(error.message); \(outcome)")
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
      ? [
        "warren compose\(socket) up -d    (in a project's directory)",
        "warren node add root@HOST    (to add a machine)",
      ]
      : ["warren node list    (on a manager)"]
    let lines = [
      "✓ \(head)", "  Cluster ID: \(identity?.cluster.rawValue ?? "")", "  Node ID: \(node)",
      "  Log: journalctl -u warren", "", "Next steps:",
    ]
    for line in lines + next.map({ "  \($0)" }) { invocation.console.line(line) }
  }

  /// - Returns: a message that says whether the node was removed, and what the user still has to do.
  private static func removeNewNode(_ directory: DataDirectory, hasJoined: Bool) async -> String {
    let silent = Console(write: { _ in }, note: { _ in })
    var outcome = ["the new node was removed again from this machine"]
    try? await SystemdUnit.disable()
    do {
      guard try !directory.isInUse() else { throw WarrenError(.failedPrecondition, "its daemon did not stop") }
      guard let credentials = try directory.credentials() else { return outcome[0] }
      do {
        // Keep the images. They may be left from an earlier node, and there may be no registry to pull them from.
        try await NodeReset(dataDir: directory.path, deletesVolumes: false, console: silent)
          .removeRunningParts(of: credentials, keepsImages: true, timeout: cleanupTimeout)
      } catch {
        outcome.append("any links and firewall rules that it made stay until the next reboot")
      }
      let wasTold = try await NodeDeparture(dataDir: directory.path, force: true, console: silent) { _, _ in }.run()
      if hasJoined, !wasTold {
        let command = "warren node remove \(credentials.identity.node) --force"
        outcome.append("the cluster still lists it, so run on a manager: \(command)")
      }
      return outcome.joined(separator: "; ")
    } catch {
      let reason = WarrenError.message(of: error)
      return "the new node could not be removed (\(reason)); run: warren reset --data-dir \(directory.path)"
    }
  }

  /// Waits until a new node has reached a manager. systemd counts the daemon as started even before that.
  private static func awaitContact() async throws {
    let deadline = ContinuousClock.now + contactTimeout
    while case let status = try await SystemdUnit.property("StatusText"), status != SystemdNotifier.inContact {
      if ContinuousClock.now > deadline {
        throw WarrenError(
          .deadlineExceeded,
          "the daemon has \(status); check the addresses and the firewall, and see: journalctl -u warren")
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }
}
