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

/// Ends the daemon when somebody asks for it, with SIGTERM or Ctrl-C. If `--drain` asked for that, everything moves
/// away from the node first, while all of the daemon still runs, and the node takes tasks again when a daemon is back.
/// Containers are stopped only when the machine shuts down, which is announced to the leader first.
struct StopOnSignal: Service {
  typealias Connect = @Sendable (_ body: @Sendable (WarrenClient) async throws -> Void) async throws -> Void

  /// For tasks to run elsewhere. Then the daemon stops all the same, and what is still here runs on.
  private static let patience = Duration.seconds(300)

  /// Held until the daemon has ended: a signal that nobody takes would kill it.
  private let signals: UnixSignalsSequence
  let node: NodeID
  let drains: Bool
  /// There while the node drains because of this. Until when it may, as the cluster has it, tells that from a drain
  /// that somebody asked for meanwhile; empty when the cluster's answer was lost.
  private let mark: PrivateFile
  private let logger: Logger
  /// To a manager.
  private let connect: Connect
  /// Nil on a node that runs no containers.
  private let agent: Agent?
  private let asked = NIOLockedValueBox(false)

  /// Whether somebody wants the daemon to end, whatever else its node becomes.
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
    // Signals have one reader only.
    let (requests, sink) = AsyncStream.makeStream(of: Void.self)
    @Sendable func request() async { for await _ in requests { return } }
    // Outlives this service: who wants a daemon to stop that is ending for another reason wants no other one in its
    // place.
    Task {
      for await _ in signals {
        asked.withLockedValue { $0 = true }
        sink.yield()
      }
    }
    await cancelWhenGracefulShutdown {
      // Nobody waits for its end: a look-up of a manager's name takes its time, also when it is cancelled.
      let activation = Task { try await activate() }
      await request()
      activation.cancel()
      guard !Task.isCancelled else { return }
      try? await firstToEnd(
        {
          if drains { await leave() }
          guard await SystemdUnit.isMachineShuttingDown() else { return }
          await agent?.expectShutdown()
          await ShutdownAnnouncement(node: node, connect: connect, logger: logger).run()
          await agent?.stopContainersForShutdown()
        },
        // Whoever asks again does not want to wait.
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
        // The mark may be that of the drain that has begun since.
        try Task.checkCancellation()
        mark.remove()
        logger.info("node.activated", metadata: ["node": "\(node)"])
      } catch let error as WarrenError where error.code == .permissionDenied && !Task.isCancelled {
        // Somebody has drained it meanwhile.
        mark.remove()
        logger.notice("node.stays-drained", metadata: ["node": "\(node)", "reason": "\(error)"])
      } catch {
        logger.debug("node.not-activated", metadata: ["node": "\(node)", "error": "\(error)"])
        // Nothing tells when a manager can be reached again. Only a node that this drained asks, and only until one
        // answers.
        try await Task.sleep(for: .seconds(1))
      }
    }
  }

  private func leave() async {
    do {
      try await connect { client in
        // Whoever drained it already will activate it.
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
      let reason = Task.isCancelled ? "its caller has disconnected" : "\(error)"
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
    // Nothing is stopped that does not run elsewhere.
    if availability == .drain { request.drainGrace = Duration.seconds(7 * 86_400).wire }
    return try await call { [request] in try await $0.updateNode(request) }.node
  }
}
