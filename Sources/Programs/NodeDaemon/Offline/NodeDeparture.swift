import ClusterModel
import ClusterSecurity
import ClusterTLS
import FoundationEssentials
import Glibc
import Logging
import NodeMembership
import RaftStorage
import SwiftProtobuf
import UnixSignals
import VolumeStorage
package import WarrenAPI
import WarrenProto
import Worker

/// `leave`: drains this node, removes it from the cluster and waits for its daemon to end.
package struct NodeDeparture: Sendable {
  let dataDir: String
  let force: Bool
  let console: Console
  let waitForDrain: @Sendable (WarrenClient, _ node: String) async throws -> Void

  package init(
    dataDir: String, force: Bool, console: Console,
    waitForDrain: @escaping @Sendable (WarrenClient, _ node: String) async throws -> Void
  ) {
    self.dataDir = dataDir
    self.force = force
    self.console = console
    self.waitForDrain = waitForDrain
  }

  /// How long the daemon may take to stop its containers and exit.
  private static let patience = Duration.seconds(150)

  /// - Returns: whether the cluster was informed that the node left.
  @discardableResult
  package func run() async throws -> Bool {
    let directory = DataDirectory(dataDir)
    let own = try credentials(directory)
    if (try? SupersededMark(directory.path).check()) == nil {
      // The cluster was recovered without this manager, so its daemon exits by itself. Wait for that exit.
      for _ in 0..<300 where try directory.isInUse() { try await Task.sleep(for: .milliseconds(100)) }
    }
    let isServed = try directory.isInUse()
    let isSuperseded = SupersededMark(directory.path).exists
    if isServed, isSuperseded {
      throw WarrenError(
        .failedPrecondition,
        "this manager was replaced, and is still stopping its tasks with data; "
          + "repeat the command when its daemon has ended"
      )
    }
    if !isServed { try await SupersededWriters.stop(in: directory, logger: .silent) }
    guard isServed || force else {
      throw WarrenError(
        .failedPrecondition,
        "no daemon runs on \(dataDir), which could stop the containers of node \(own.identity.node); start it (warren start), then leave; or use --force"
      )
    }
    var wasTold = true
    do { try await leave(own, try await addresses(directory, own), directory, mayDrain: isServed) } catch
      where force && !isServed
    {
      wasTold = false
      // If the cluster was recovered or restored without this manager, the node is already removed.
      if !isSuperseded {
        try requireNoVote(own, in: directory, after: error)
        console.note(
          "Note: the cluster is unchanged: \(error); "
            + "remove the node there: warren node remove \(own.identity.node) --force")
      }
    } catch  where isServed && (try? hasKeys(directory)) == false {
      // The removal succeeded although its answer was lost: the daemon has already deleted its keys.
    }
    if isServed {
      // Restore the default signal handlers, which the drain replaced. This is done only on success: after a failure
      // the drain has to be undone, and a second Ctrl-C would leave the node drained.
      if !force { for number in [SIGINT, SIGTERM, SIGHUP] { signal(number, SIG_DFL) } }
      try await untilGone(directory, own)
    } else {
      try directory.depart()
      let left = isSuperseded ? "containers without data" : "containers of the node"
      console.note("Note: \(left) were not stopped, since no daemon runs")
    }
    let volumes = await VolumeDirectories(root: "\(directory.path)/volumes").list(nil, withSizes: false)
    for volume in volumes {
      console.note("Note: the data of volume \(volume.name) stays in \(directory.path)/volumes/\(volume.dataID)/data")
    }
    console.line("✓ Node left the cluster: \(own.identity.node)")
    return wasTold
  }

  /// Throws if the other managers may still need this manager's vote. Only a "not found" response proves that they do
  /// not. A rejected certificate is no proof, because a wrong clock also causes rejections.
  private func requireNoVote(_ own: NodeCredentials, in directory: DataDirectory, after error: any Error) throws {
    guard own.identity.role == .manager, LogDatabase.exists(dataDirectory: directory.path) else { return }
    let others = try? PeerBook(dataDirectory: directory.path, logger: .silent).apiAddresses(except: own.identity.node)
    let code = (error as? WarrenError)?.code
    if others?.isEmpty == true || code == .notFound { return }
    throw WarrenError(
      code ?? .unavailable,
      "manager \(own.identity.node) stays, since the others may need its vote (\(WarrenError.message(of: error))); "
        + "start its daemon (systemctl start warren), then leave; "
        + "if the cluster is gone for good, or no longer lists this node, run: warren reset")
  }

  private func credentials(_ directory: DataDirectory) throws -> NodeCredentials {
    if let own = try directory.credentials() { return own }
    throw WarrenError(.notFound, "\(dataDir) holds no node; name its data directory with --data-dir")
  }

  private func hasKeys(_ directory: DataDirectory) throws -> Bool { try directory.security.keptSealingKeys() != nil }

  private func addresses(_ directory: DataDirectory, _ own: NodeCredentials) async throws -> [String] {
    var known: [String] = []
    if own.identity.role == .manager {
      // Only the other managers are asked, because this manager's daemon exits during the removal.
      known = try PeerBook(dataDirectory: directory.path, logger: .silent).apiAddresses(except: own.identity.node)
    } else {
      known = (try? await journaledManagers(directory)) ?? []
      known += try directory.settings()?.managers ?? []
    }
    known = known.filter { !$0.isEmpty }
    if !known.isEmpty { return known }
    throw WarrenError(
      .failedPrecondition,
      own.identity.role == .manager
        ? "\(own.identity.node) is the only manager: the cluster would be gone with it; to end it, run: warren reset"
        : "\(dataDir) does not say where the managers are; remove the node on one of them: warren node remove \(own.identity.node)"
    )
  }

  /// The managers that the worker last heard of. Reads a copy of the journal, because a daemon locks the original.
  private func journaledManagers(_ directory: DataDirectory) async throws -> [String] {
    let files = FileManager.default
    let copy = files.temporaryDirectory.appending(path: "warren-\(UUID())").path
    try files.createDirectory(atPath: copy, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
    defer { try? files.removeItem(atPath: copy) }
    for name in ["worker.sqlite", "worker.sqlite-wal"] where files.fileExists(atPath: "\(directory.path)/\(name)") {
      try files.copyItem(atPath: "\(directory.path)/\(name)", toPath: "\(copy)/\(name)")
    }
    return try await Worker.Journal(path: "\(copy)/worker.sqlite").managers().map(\.address)
  }

  private func leave(_ own: NodeCredentials, _ managers: [String], _ directory: DataDirectory, mayDrain: Bool)
    async throws
  {
    let node = own.identity.node.rawValue
    @Sendable func tls(_ own: NodeCredentials) -> ManagerTLS { ManagerTLS(CurrentCredentials(own), now: { .now }) }
    try await WarrenClient.connected(to: ManagerReach(managers), tls: tls(own)) { client in
      let request = Warren_V1_RemoveNodeRequest.with {
        $0.id = node
        $0.force = force
        $0.requestID = newRequestID()
      }
      let before = try await client.node(node).availability
      let drains = mayDrain && !force
      do {
        if drains { try await drain(node, client) }
        let answer = try await client.call { try await $0.removeNode(request) }
        for note in answer.notes { console.note("Note: \(note)") }
      } catch let error as WarrenError where error.reason == .nodeRemoved {
        // The removal succeeded, but it closed the connection before the response arrived.
        return
      } catch {
        // Undo the drain, so that a refused removal changes nothing. The credentials are read again, because the daemon
        // may have renewed them meanwhile.
        guard drains, before == .active else { throw error }
        do {
          try await WarrenClient.connected(to: ManagerReach(managers), tls: tls(credentials(directory))) { client in
            _ = try await client.setAvailability(.active, of: node)
          }
        } catch {
          console.note("Note: node \(node) may still be drained; on a manager, run: warren node activate \(node)")
        }
        throw error
      }
    }
  }

  private func drain(_ node: String, _ client: WarrenClient) async throws {
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm, .sighup)
    try await client.setAvailability(.drain, of: node)
    do {
      try await firstToEnd(
        { try await waitForDrain(client, node) },
        { for await _ in signals { throw WarrenError(.cancelled, "node \(node) stays; this was interrupted") } })
    } catch let error as WarrenError where error.code == .deadlineExceeded {
      throw WarrenError(
        .deadlineExceeded,
        "node \(node) stays: what runs there did not all start elsewhere in time (warren task list says why); to stop it all the same: warren leave --force"
      )
    }
  }

  private func untilGone(_ directory: DataDirectory, _ own: NodeCredentials) async throws {
    let end = ContinuousClock.now + Self.patience
    while try directory.isInUse() || hasKeys(directory) {
      guard ContinuousClock.now < end else {
        throw WarrenError(
          .deadlineExceeded,
          "node \(own.identity.node) is out of the cluster, and its daemon has not ended yet; check its log, then stop it"
        )
      }
      // Poll, because the daemon is another process and only its lock shows whether it has ended.
      try await Task.sleep(for: .milliseconds(200))
    }
  }
}
