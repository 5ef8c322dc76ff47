import ClusterModel
import ClusterSecurity
import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle
import SwiftProtobuf
import UnixSignals
import WarrenAPI
import WarrenProto
import Worker

/// Ends the daemon on SIGTERM or Ctrl-C. With `--drain`, it first drains the node, and the next start of the daemon
/// reactivates the node. Containers keep running unless the machine itself is shutting down, in which case the leader
/// is told before they are stopped.
struct StopOnSignal: Service {
  typealias Connect = @Sendable (_ body: @Sendable (WarrenClient) async throws -> Void) async throws -> Void

  /// How long to wait for the drain. The daemon then stops anyway, and the remaining tasks keep running.
  private static let patience = Duration.seconds(300)

  /// Keeps SIGTERM and SIGINT trapped until the daemon has ended. Otherwise they would kill the process.
  private let signals: UnixSignalsSequence
  let node: NodeID
  let drains: Bool
  /// A marker file that exists while the node is drained because its daemon stopped. The file holds the drain's
  /// deadline, so that the next start can tell this drain from a later drain by a user. The file is empty if the
  /// response to the drain request was lost.
  private let mark: PrivateFile
  private let logger: Logger
  private let connect: Connect
  /// Nil on a node that runs no containers.
  private let agent: Agent?
  private let asked = NIOLockedValueBox(false)

  /// Whether a signal asked the daemon to stop. The daemon then does not restart, even if the node's role has changed.
  var wasAsked: Bool { asked.withLockedValue { $0 } }

  init(_ configuration: DaemonConfiguration, agent: Agent? = nil, logger: Logger, connect: @escaping Connect) async {
    signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
    node = configuration.nodeID
    drains = configuration.drainsOnStop && configuration.runsContainers
    mark = PrivateFile("\(configuration.dataDirectory)/\(Self.markName)")
    self.logger = logger
    self.connect = connect
    self.agent = agent
  }

  static let markName = "drained"

  func run() async throws {
    // The signal sequence supports only one reader, so signals are passed on through a stream.
    let (requests, sink) = AsyncStream.makeStream(of: Void.self)
    @Sendable func request() async { for await _ in requests { return } }
    // This task keeps running after `run` returns. A signal that arrives during a role change must still set `asked`,
    // so that the daemon does not restart in the new role.
    Task {
      for await _ in signals {
        asked.withLockedValue { $0 = true }
        sink.yield()
      }
    }
    await cancelWhenGracefulShutdown {
      // Never wait for this task: it may be in a DNS lookup, which cannot be cancelled.
      let activation = Task { try await activate() }
      await request()
      activation.cancel()
      guard !Task.isCancelled else { return }
      try? await firstToEnd(
        {
          if drains { await leave() }
          guard await SystemdUnit.isMachineShuttingDown() else {
            await agent?.expectStop()
            return
          }
          await agent?.expectShutdown()
          await ShutdownAnnouncement(node: node, connect: connect, logger: logger).run()
          await agent?.stopContainersForShutdown()
        },
        // A second signal skips the waiting.
        { await request() })
    }
  }

  private func activate() async throws {
    while let deadline = try mark.read() {
      do {
        try await connect { client in
          let found = try await client.node(node.rawValue)
          if found.availability == .drain, try deadline.isEmpty || deadline == found.drainDeadline.serializedBytes() {
            try await client.setAvailability(.active, of: node.rawValue)
          }
        }
        // If this task was cancelled, the daemon is stopping and may have written a new marker file. Keep that file.
        try Task.checkCancellation()
        mark.remove()
        logger.info("node.activated", metadata: ["node": "\(node)"])
      } catch let error as WarrenError where error.code == .permissionDenied && !Task.isCancelled {
        // A user has drained the node meanwhile.
        mark.remove()
        logger.notice("node.stays-drained", metadata: ["node": "\(node)", "reason": "\(error)"])
      } catch {
        logger.debug("node.not-activated", metadata: ["node": "\(node)", "error": "\(error)"])
        // Poll, because no event says when a manager is reachable again. Only a node with the mark does this.
        try await Task.sleep(for: .seconds(1))
      }
    }
  }

  private func leave() async {
    do {
      try await connect { client in
        // Write the marker file only for an active node, so that the next start does not undo a user's drain.
        if try await client.node(node.rawValue).availability == .active {
          try mark.write([])
          let drained = try await client.setAvailability(.drain, of: node.rawValue)
          try mark.write(try drained.drainDeadline.serializedBytes())
        }
        logger.notice("node.draining", metadata: ["node": "\(node)", "for": "\(Self.patience)"])
        let logged = NIOLockedValueBox<Int?>(nil)
        try await DrainWait(client: client, node: node.rawValue) { progress in
          guard logged.withLockedValue({ exchange(&$0, with: progress.left) }) != progress.left else { return }
          logger.info("node.draining", metadata: ["left": "\(node): \(progress.summary)"])
        }.run(timeout: Self.patience)
      }
      logger.notice("node.drained", metadata: ["node": "\(node)"])
    } catch {
      let reason = Task.isCancelled ? "the wait was interrupted, for example by a second signal" : "\(error)"
      logger.warning(
        "node.not-drained",
        metadata: ["node": "\(node)", "error": "\(reason)", "next": "the daemon stops; its tasks keep running"])
    }
  }
}

extension WarrenClient {
  @discardableResult
  func setAvailability(_ availability: Warren_V1_Availability, of node: String) async throws -> Warren_V1_Node {
    var request = Warren_V1_UpdateNodeRequest()
    request.id = node
    request.availability = availability
    // With a grace period this long, the drain in effect stops a task only after its replacement is running.
    if availability == .drain { request.drainGrace = Duration.seconds(7 * 86_400).wire }
    return try await call { [request] in try await $0.updateNode(request) }.node
  }
}
