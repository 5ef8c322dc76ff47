package import ClusterModel
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import GRPCSupport
package import Logging
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// A `ManagerSession` over gRPC, to whichever manager accepts it.
///
/// Each manager sends the list of all managers. The list is journaled, so that the worker can find the cluster even
/// when the managers that it was started with are gone.
package actor NetworkSession: ManagerSession {
  /// Prepares a connection to the manager at `host:port`.
  package typealias Dial = @Sendable (String, ManagerConnection.Purpose) throws -> ManagerConnection

  /// The size limit of one report. A follower forwards a message to the leader only after receiving all of it. On a
  /// slow link, a larger report would take so long that the leader would consider the node silent.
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
  /// The latest write of the list of managers.
  private var saving: Task<Void, Never>?
  /// The highest `Cluster.founder` seen so far. It identifies the newest Raft group, after a recovery or a restore.
  private var founder: UInt64 = 0
  private var link: ManagerLink?
  /// Whether, in the last call of `open`, every manager that accepted the connection then timed out. That suggests that
  /// this machine or its link is slow, so the next call waits longer.
  private var wereAllTooSlow = false
  /// Why the last session ended, or the last round of attempts failed.
  package private(set) var lastFailure: String?

  /// The address of the manager that has the current session, or that had the session that has just ended.
  package var manager: String? { link?.address }
  package var isOver: Bool { link?.isOver ?? true }
  package var silence: Duration { link?.silence ?? .zero }

  /// - Parameters:
  ///   - seeds: at least one manager, as `host:port`.
  ///   - random: returns a number in `0..<1`, which decides the order in which managers are tried.
  ///   - refused: called whenever a manager rejects the node's certificate.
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

  /// Sets the handler for the managers' requests. Call it before the first session. The initializer cannot take the
  /// handler, because the handler needs the agent, and the agent needs this session.
  package func serve(_ operations: any NodeOperations) { self.operations = operations }

  /// Tries each known manager once.
  /// - Throws: `unavailable`, with each manager's error, when none accepts a session.
  package func open(_ node: ClusterNode) async throws -> AsyncThrowingStream<Assignment, any Error> {
    await load()
    var again: [String] = []
    if let last = link {
      last.end(nil)
      lastFailure = (last.failure as? WarrenError)?.message
      // A session that ended counts as a failure of its manager, so other managers are tried first. But if the session
      // ended only because the leader changed, the same manager is tried first.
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
    // Use an unstructured task, because the session outlives this call. It ends when nobody reads its assignments.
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

  /// Records the `Cluster.founder` of the manager that has just accepted the session.
  /// - Throws: if a higher value was seen before, which means that the cluster was recovered without this manager.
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

  /// Asks the session's manager to load an image from another node onto this one. Returns false without a session.
  package func loadFromPeer(_ image: MissingImage, on node: NodeID) async throws -> Bool {
    guard let link, !link.isOver else { return false }
    let client = GRPCClient(transport: try dial(link.address, .call).transport)
    return try await client.whileConnected {
      try await Warren_V1_WarrenAPI.Client(wrapping: client).loadFromPeer(image, on: node)
    }
  }

  /// Asks the manager for the pin (fingerprint) of the cluster's certificate authority. Nil if there is no answer.
  package func authority() async -> String? { await link?.authority() }

  /// Asks the manager whether this node may move one of Warren's listeners to its fallback port. Throws if it may not.
  package func requireSecondPort(_ port: OwnPort, of node: NodeID) async throws {
    guard let link, !link.isOver else { throw WarrenError(.unavailable, "the worker has no session to a manager") }
    let client = GRPCClient(transport: try dial(link.address, .call).transport)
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

  /// Sets the list of managers if the worker has learned none yet. The first session replaces it with the full list.
  package func begin(with list: [ManagerAddress]) async {
    await load()
    if directory.learned.isEmpty { await learn(list) }
  }

  private func learn(_ list: [ManagerAddress]) async {
    guard directory.learn(list) else { return }
    logger.info(
      "session.managers", metadata: ["managers": "\(directory.learned.map(\.address).joined(separator: " "))"])
    // Wait only briefly: the session has to go on while the disk is stalled, so that the node can report that.
    let save = Task { [before = saving] in
      await before?.value
      do { try await journal.save(managers: directory.learned) } catch {
        logger.warning("session.managers-not-kept", metadata: ["error": "\(error)"])
      }
    }
    saving = save
    let (ends, sink) = AsyncStream.makeStream(of: Never.self)
    Task {
      await save.value
      sink.finish()
    }
    try? await withDeadline(.milliseconds(500)) { for await _ in ends {} }
  }
}

extension TaskStatusUpdate {
  /// The update with its messages truncated to the length that the manager stores. A message may quote a registry's
  /// whole error page, which could make the report too large to send.
  fileprivate var bounded: Warren_V1_TaskStatusUpdate {
    var update = wire
    update.status.message = update.status.message.clipped(toBytes: 4096)
    if update.status.hasLastExit {
      update.status.lastExit.reason = update.status.lastExit.reason.clipped(toBytes: 4096)
    }
    return update
  }
}
