import ClusterModel
import Foundation
import Logging
import Sockets
import VolumeStorage

/// Performs the changes of one standby server: of its container, its tree and its connection. Each change of the
/// replica is one of the group's jobs, so none overlaps a transfer or a promotion. See docs/design/wal.md.
actor StandbyRunner {
  struct Environment: Sendable {
    var databases: ReplicationReconciler.Databases
    var store: ReplicaStore
    var peers: PeerChannel
    var jobs: GroupJobs
    var logger: Logger
  }

  private static let saveInterval = Duration.seconds(5)
  private static let measureInterval = Duration.seconds(600)

  let directory: ReplicaDirectory
  let container: StandbyContainer
  private let environment: Environment
  private var plan: StandbyPlan
  /// How many servers share this node's budget for kept log.
  private var shares = 1
  private var connection: Socket?
  private var writers = WriterHealth.starting
  private var savedAt = Duration.zero
  private var measuredAt: Duration?
  private(set) var isPromoting = false
  /// The settings with which the container was started.
  private(set) var started: (spec: StandbyServer, primary: PostgresServer)?
  /// The version of the primary's settings that the tree has.
  private(set) var settingsVersion = 0
  /// The time up to which the server has all commits, if that is newer than the manifest's.
  private(set) var streamedUntil: NodeTime?

  init(_ plan: StandbyPlan, _ environment: Environment) throws {
    directory = try environment.store.directory(of: plan.id)
    container = StandbyContainer(of: plan.id, environment.databases)
    self.plan = plan
    self.environment = environment
  }

  /// The manifest's server, unless it follows data that has been replaced.
  var server: ReplicaServer? { directory.server.flatMap { plan.describes($0.contents) ? $0 : nil } }

  func follow(_ plan: StandbyPlan, shares: Int) {
    self.plan = plan
    self.shares = shares
  }

  func tail(at place: PostgresServer.Directory) async throws -> StandbyTail? {
    try await onOwnThread { [directory] in try directory.data(at: place).tail() }
      .map { StandbyTail(directory: place, tail: $0) }
  }

  /// Gives the tree to a server, unless another copy than that of `time` has arrived.
  func begin(following primary: PostgresServer, onCopyOf time: NodeTime?, or seed: ReplicaSeed?) async throws {
    let empty = plan.contents(sizes: [primary.directory.dataID: 0])
    try await job(isPreemptible: true) { [directory] in
      guard directory.base?.time == time, directory.server == nil else { return }
      try await directory.beginServer(following: primary, as: directory.base?.contents ?? empty, seed: seed)
    }
    settingsVersion = 0
  }

  /// Writes what the primary's answer changes.
  func take(_ answer: PrimaryReport, askedAt: NodeTime) async throws {
    writers = answer.writers
    try await job { try await self.store(answer, askedAt: askedAt) }
  }

  func start(following primary: PostgresServer) async throws {
    try await job { try await self.startContainer(following: primary) }
  }

  /// Removes the container. The replica keeps its server.
  func stop() async throws {
    if started.take() != nil { try await job { [container] in try await container.remove() } }
  }

  func end(isDiverged: Bool) async throws { try await job { try await self.endServer(isDiverged: isDiverged) } }

  private func job(isPreemptible: Bool = false, _ work: @escaping @Sendable () async throws -> Void) async throws {
    try await environment.jobs.run(plan.id, isPreemptible: isPreemptible, preempts: false, work)
  }

  private func store(_ answer: PrimaryReport, askedAt: NodeTime) async throws {
    guard let old = server else { return }
    let place = old.primary.directory
    var server = old
    if old.hasStreamed, let claim = answer.commits, claim.replaces(old.commits, in: plan.group) {
      server.commits = claim
    }
    if let lag = answer.lag(of: old) {
      streamedUntil = askedAt.minus(lag)
      server.confirm(generation: answer.generation, isFenced: answer.isFenced, for: plan)
    }
    let now = NodeTime.now.uptime
    if streamedUntil != nil, now - (measuredAt ?? now - Self.measureInterval) >= Self.measureInterval {
      measuredAt = now
      if let size = try? await directory.sizeBytes(of: place) {
        server.contents.members[place.dataID]?.sizeBytes = size
      }
    }
    if server != old || streamedUntil != nil && (!old.hasStreamed || now - savedAt >= Self.saveInterval) {
      try await directory.save(server, streamedUntil: streamedUntil, writers: writers)
      savedAt = now
    }
    guard let files = answer.settings, answer.server?.directory == place else { return }
    try await directory.takeSettings(files, at: place)
    settingsVersion = answer.settingsVersion
  }

  /// Keeps the earlier image until this node has the primary's.
  private func startContainer(following primary: PostgresServer) async throws {
    guard var server, let spec = plan.group.server else { return }
    if primary != server.primary, await container.hasImage(of: primary) {
      server.primary = primary
      try await directory.save(server, streamedUntil: nil, writers: writers)
    }
    started = nil
    try await container.start(spec, following: server.primary, in: directory, shares: shares)
    started = (spec, server.primary)
  }
}

// What the group's other jobs call.
extension StandbyRunner {
  /// Leaves the tree to copies.
  func endServer(isDiverged: Bool = false) async throws {
    guard let server = directory.server else { return }
    connection?.shutDown()
    try await container.remove()
    started = nil
    measuredAt = nil
    if let time = streamedUntil.take() { try? await directory.save(server, streamedUntil: time, writers: writers) }
    try await directory.endServer(isDiverged: isDiverged)
  }

  /// Promotes the server in place, and leaves its tree as the replica's copy.
  func promote() async throws {
    guard let server, server.hasStreamed else { return }
    isPromoting = true
    defer { isPromoting = false }
    connection?.shutDown()
    let start = NodeTime.now.uptime
    var metadata: Logger.Metadata = ["group": "\(plan.id)"]
    do {
      if started == nil || !container.isRunning { try await startContainer(following: server.primary) }
      let data = try await onOwnThread { [directory] in try directory.data(at: server.primary.directory) }
      try await container.promote(data)
      try await container.remove()
      try await directory.putCarriedFiles()
      metadata["took"] = "\(NodeTime.now.uptime - start)"
      environment.logger.notice("wal.promoted", metadata: metadata)
    } catch  where !Task.isCancelled {
      // The tree has the whole log, so the service's own task recovers it, on the old timeline.
      let problem = error as? WALProblem ?? WALProblem(text: environment.store.explain(error).message)
      metadata["error"] = "\(problem.text) \(problem.detail)"
      environment.logger.error("wal.not-promoted", metadata: metadata)
    }
    try await endServer()
  }
}

// Connections to the primary's node.
extension StandbyRunner {
  /// Carries one connection of the server to its primary, unless their logs have different histories.
  /// - Returns: that history; nil if the server takes no stream now.
  func relay(_ client: Socket) async throws -> WALTail.History? {
    guard !isPromoting, let place = server?.primary.directory, let tail = try await tail(at: place) else { return nil }
    connection = client
    defer { connection = nil }
    let peer = try await environment.peers.connect(to: plan.primary, in: plan, for: .database)
    try await peer.send(Array(try JSONEncoder().encode(tail)))
    let history = try JSONDecoder().decode(WALTail.History.self, from: Data(try await peer.receive(atMost: 256)))
    guard history.isShared else { return history }
    try await job { [directory] in try await directory.discardCarriedFiles() }
    try await PostgresRelay(client: client, server: peer.socket).run()
    return history
  }

  /// Answers the `begin` of a transfer in place of a `ReplicaReceiver`.
  /// - Returns: whether the primary has to send a copy all the same.
  func decline(over link: ReplicationLink) async throws -> Bool {
    let generation = plan.generation
    let moment = NodeTime.now
    let place = server.flatMap { $0.hasStreamed ? $0.primary.directory : nil }
    var tail: StandbyTail?
    if let place { tail = try await self.tail(at: place) }
    var message = try await link.ask(.streams(tail))
    var isFirst = true
    while case .carry(let files) = message, let place {
      try await job { [directory, isFirst] in try await directory.carry(files, isFirst: isFirst, to: place) }
      isFirst = false
      message = try await link.ask(.done)
    }
    if case .copyAnyway = message { return true }
    guard case .finish(let isFenced) = message, !isFirst else { throw ReplicationMessage.unexpected }
    try await job { try await self.finish(at: moment, generation: generation, isFenced: isFenced) }
    return false
  }

  private func finish(at moment: NodeTime, generation: UInt64, isFenced: Bool) async throws {
    guard var server, server.hasStreamed else {
      throw WarrenError(.unavailable, "the standby server has ended; try again")
    }
    server.confirm(generation: generation, isFenced: isFenced, for: plan)
    streamedUntil = moment
    try await directory.commitCarriedFiles()
    try await directory.save(server, streamedUntil: moment, writers: writers)
  }
}

extension ReplicaServer {
  /// Notes that the tree has the primary's data under this generation. A fence that was confirmed for it stays up.
  fileprivate mutating func confirm(generation: UInt64, isFenced: Bool, for plan: StandbyPlan) {
    guard generation == plan.generation else { return }
    contents.isFenced = isFenced || contents.isFenced && contents.generation == generation
    contents.generation = generation
  }
}
