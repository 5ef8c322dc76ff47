package import ClusterModel
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import GRPCSupport
package import Logging
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// A worker's session to whichever manager takes it, over the network.
///
/// It learns from each which managers there are and keeps that in the journal, so that it finds the cluster again when
/// those it was started with are gone.
package actor NetworkSession: ManagerSession {
  /// Prepares a connection to the manager at `host:port`.
  package typealias Dial = @Sendable (String) throws -> ManagerConnection

  /// Of one report. A follower forwards whole messages only, so on a slow link a larger one is silence to the leader.
  private static let mostReportBytes = 32 << 10

  private let journal: Journal
  private let dial: Dial
  private let clock: any Clock<Duration>
  private let random: @Sendable () -> Double
  private let logger: Logger
  private let refused: @Sendable () -> Void
  private var operations: (any NodeOperations)?
  private var directory: ManagerDirectory
  private var hasLoaded = false
  /// The newest group of managers that was heard of.
  private var founder: UInt64 = 0
  private var link: ManagerLink?
  /// In the last round, every manager that accepted a connection timed out: this machine or its link is slow.
  private var wereAllTooSlow = false
  /// Why the last session ended, or the last round of attempts failed.
  package private(set) var lastFailure: String?

  /// The manager that the session is with; of a session that is over, the one it was with.
  package var manager: String? { link?.address }
  package var isOver: Bool { link?.isOver ?? true }
  /// How long nothing has come from the manager.
  package var silence: Duration { link?.silence ?? .zero }

  /// - Parameters:
  ///   - seeds: `host:port` of at least one manager.
  ///   - random: from 0 up to but not including 1; which of several managers is tried first.
  ///   - refused: told whenever a manager does not take the node for what its certificate says.
  package init(
    seeds: [String], journal: Journal, clock: any Clock<Duration> = .continuous,
    random: @escaping @Sendable () -> Double = { .random(in: 0..<1) },
    logger: Logger, refused: @escaping @Sendable () -> Void = {}, dial: @escaping Dial
  ) {
    self.refused = refused
    directory = ManagerDirectory(seeds: seeds)
    self.journal = journal
    self.dial = dial
    self.clock = clock
    self.random = random
    self.logger = logger
  }

  /// What managers may ask of this node; before the first session. Apart from the initializer since it needs the agent,
  /// which needs this.
  package func serve(_ operations: any NodeOperations) { self.operations = operations }

  /// Tries each known manager once.
  /// - Throws: `unavailable`, with what became of each, when none takes a session.
  package func open(_ node: ClusterNode) async throws -> AsyncThrowingStream<Assignment, any Error> {
    await load()
    var again: [String] = []
    if let last = link {
      last.end(nil)
      lastFailure = (last.failure as? WarrenError)?.message
      // A session that is over counts against its manager, and another is tried first; unless it was only passed on to
      // who leads no more.
      if last.hasLostItsLeader { again = [last.address] } else { directory.failed(last.address) }
      link = nil
    }
    var failures: [String] = []
    var timeouts: [Bool] = []
    for address in again + directory.order(random: random).filter({ !again.contains($0) }) {
      let link = ManagerLink(
        to: address, as: node, operations: OperationServer(operations: operations, node: node.id, logger: logger),
        clock: clock, hasAlternative: directory.hasSeveral && !wereAllTooSlow
      ) { [weak self] list in await self?.learn(list) }
      do {
        try await start(link)
        wereAllTooSlow = false
        directory.worked(address)
        self.link = link
        logger.info("session.manager", metadata: ["node": "\(node.id)", "manager": "\(address)"])
        return link.assignments
      } catch {
        try Task.checkCancellation()
        directory.failed(address)
        if let wasTooSlow = link.wasTooSlow { timeouts.append(wasTooSlow) }
        if (error as? WarrenError)?.code == .unauthenticated { refused() }
        failures.append("\(address): \(WarrenError.message(of: error))")
      }
    }
    wereAllTooSlow = !timeouts.isEmpty && !timeouts.contains(false)
    lastFailure = failures.joined(separator: " | ")
    throw WarrenError(
      .unavailable,
      "no manager accepts a session of node \(node.id); \(failures.joined(separator: " | ")); its tasks keep running; retrying"
    )
  }

  private func start(_ link: ManagerLink) async throws {
    // Not a child: the session lives on when this has returned, and ends with the reader of its assignments.
    let session = Task { [dial] in await link.run(dial) }
    link.endsWithItsReader(session)
    try await withTaskCancellationHandler {
      try await link.opened()
    } onCancel: {
      link.end(CancellationError())
      session.cancel()
    }
    do { try await note(founder: link.founder) } catch {
      link.end(error)
      session.cancel()
      throw error
    }
  }

  /// - Throws: when a newer group of managers was heard of than that of the one that has just taken the session.
  private func note(founder heard: UInt64) async throws {
    if heard == founder { return }
    guard heard > founder else {
      throw WarrenError(
        .failedPrecondition,
        "it was removed when the cluster was recovered or restored without it, and is ignored; it must join again")
    }
    founder = heard
    do { try await journal.save(founder: heard) } catch {
      logger.warning("session.managers-not-kept", metadata: ["error": "\(error)"])
    }
  }

  package func update(_ node: ClusterNode) async throws {
    try await current().request { number in
      .with {
        $0.node.number = number
        $0.node.node = node.wire
      }
    }
  }

  package func report(_ node: NodeID, _ updates: [TaskStatusUpdate]) async throws {
    let link = try current()
    for part in try Self.reports(of: updates) {
      try await link.request { number in
        .with {
          $0.report.number = number
          $0.report.updates = part
        }
      }
    }
  }

  package func report(_ node: NodeID, backups: [BackupRecord]) async throws {
    try await current().request { number in
      .with {
        $0.report.number = number
        $0.report.backups = backups.map(\.wire)
      }
    }
  }

  package func askForLeases(_ node: NodeID, _ requests: [LeaseRequest]) async throws -> [LeaseAnswer] {
    let answer = try await current().request { number in
      .with {
        $0.leases.number = number
        $0.leases.requests = requests.map(\.wire)
      }
    }
    return answer.leases.map(LeaseAnswer.init)
  }

  /// Through the manager that the session is with. False without a session.
  package func loadFromPeer(_ reference: String, on node: NodeID) async throws -> Bool {
    guard let link, !link.isOver else { return false }
    let client = GRPCClient(transport: try dial(link.address).transport)
    return try await client.whileConnected {
      try await Warren_V1_WarrenAPI.Client(wrapping: client).loadFromPeer(reference, on: node)
    }
  }

  /// Asks the manager of the session whether this node may yield the port.
  package func requireSecondPort(_ port: OwnPort, of node: NodeID) async throws {
    guard let link, !link.isOver else { throw WarrenError(.unavailable, "the worker has no session to a manager") }
    let client = GRPCClient(transport: try dial(link.address).transport)
    try await client.whileConnected {
      try await Warren_V1_WarrenAPI.Client(wrapping: client).requireSecondPort(port, of: node)
    }
  }

  static func reports(of updates: [TaskStatusUpdate]) throws -> [[Warren_V1_TaskStatusUpdate]] {
    var reports: [[Warren_V1_TaskStatusUpdate]] = []
    var room = 0
    for update in updates.map(\.bounded) {
      let size = (try update.serializedBytes() as [UInt8]).count
      if size >= room {
        reports.append([])
        room = mostReportBytes
      }
      reports[reports.count - 1].append(update)
      room -= size
    }
    return reports
  }

  private func current() throws(WarrenError) -> ManagerLink {
    if let link { return link }
    throw WarrenError(.failedPrecondition, "the worker has no session to a manager; open one")
  }

  private func load() async {
    if hasLoaded { return }
    do {
      _ = directory.learn(try await journal.managers())
      founder = max(founder, try await journal.founder())
      hasLoaded = true
    } catch {
      logger.warning("session.managers-not-read", metadata: ["error": "\(error)"])
    }
  }

  package func knowsManagers() async -> Bool {
    await load()
    return !directory.learned.isEmpty
  }

  /// Managers to begin with, for a worker that was told of none yet: whoever takes its session tells it of all.
  package func begin(with list: [ManagerAddress]) async {
    await load()
    if directory.learned.isEmpty { await learn(list) }
  }

  private func learn(_ list: [ManagerAddress]) async {
    guard directory.learn(list) else { return }
    logger.info(
      "session.managers", metadata: ["managers": "\(directory.learned.map(\.address).joined(separator: " "))"])
    do { try await journal.save(managers: directory.learned) } catch {
      logger.warning("session.managers-not-kept", metadata: ["error": "\(error)"])
    }
  }
}

extension TaskStatusUpdate {
  /// With texts as long as the manager keeps them: a registry's whole error page would make the report too large to be
  /// sent, ever.
  fileprivate var bounded: Warren_V1_TaskStatusUpdate {
    var update = wire
    update.status.message = update.status.message.clipped(toBytes: 4096)
    if update.status.hasLastExit {
      update.status.lastExit.reason = update.status.lastExit.reason.clipped(toBytes: 4096)
    }
    return update
  }
}
