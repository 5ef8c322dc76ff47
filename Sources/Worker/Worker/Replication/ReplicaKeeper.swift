import ClusterModel
import Logging
import VolumeStorage

/// The standby node's side of replication. It receives copies, promotes replicas, and retires replicas that no longer
/// have a standby plan.
actor ReplicaKeeper {
  private let store: ReplicaStore
  private let probe: DiskProbe?
  private let databases: ReplicationReconciler.Databases?
  private let peers: PeerChannel
  private let logger: Logger
  private let jobs = GroupJobs()
  /// The plans in which this node is the current or the former standby.
  private var plans: [String: StandbyPlan] = [:]
  private var connections: [String: AsyncStream<PeerConnection>.Continuation] = [:]
  private var notes: [String: TransferNotes] = [:]
  /// The groups whose replica is on a file system that no longer accepts writes.
  private var unwritable: Set<String> = []
  private var followers: [String: (follower: WALFollower, name: String, task: Task<Void, Never>)] = [:]

  init(
    store: ReplicaStore, probe: DiskProbe?, peers: PeerChannel, databases: ReplicationReconciler.Databases?,
    logger: Logger
  ) {
    self.databases = databases
    self.peers = peers
    self.probe = probe
    self.store = store
    self.logger = logger
  }

  /// - Parameter shares: how many database servers of either role this node has.
  func follow(_ plans: [String: StandbyPlan], shares: Int) async {
    for (id, old) in self.plans where plans[id]?.continues(old) != true {
      jobs.preempt(id)
      notes[id] = nil
    }
    let old = exchange(&self.plans, with: plans)
    for id in plans.keys where old[id] == nil {
      guard let directory = try? store.directory(of: id), directory.hasReceivedWAL else { continue }
      // After a failure, the next job tries again.
      try? await jobs.run(id, isPreemptible: false) { try await directory.absorbReceivedWAL() }
    }
    await followServers(plans.filter { $0.value.standbyNode == peers.node && $0.value.group.server != nil }, shares)
  }

  private func followServers(_ plans: [String: StandbyPlan], _ shares: Int) async {
    guard let databases else { return }
    let environment = StandbyRunner.Environment(
      databases: databases, store: store, peers: peers, jobs: jobs, logger: logger)
    let ended = followers.filter { plans[$0.key]?.replicaName != $0.value.name }
    for id in ended.keys { followers.removeValue(forKey: id)?.task.cancel() }
    for (id, plan) in plans {
      if followers[id] == nil, let follower = try? WALFollower(plan, environment) {
        let task = Task {
          await ended[id]?.task.value
          await follower.run()
        }
        followers[id] = (follower, plan.replicaName, task)
      }
      await followers[id]?.follower.follow(plan, shares: shares)
    }
  }

  /// Lets the primaries of this node's standby servers go on alone.
  func expectStop() async {
    await withDiscardingTaskGroup { group in
      for entry in followers.values { group.addTask { await entry.follower.expectStop() } }
    }
  }

  func stopServers() async {
    let tasks = exchange(&followers, with: [:]).values.map(\.task)
    for task in tasks { task.cancel() }
    for task in tasks { await task.value }
  }

  func statuses() async -> [ReplicaStatus] {
    var statuses: [ReplicaStatus] = []
    for (id, plan) in plans {
      var status = ReplicaStatus(group: id)
      if unwritable.contains(id) || probe?.isOwnDiskSuspect == true { status.unwritableDataIDs = plan.dataIDs }
      let follower = followers[id]?.follower
      status.replica = try? await store.directory(of: id).replica(
        at: .now, streamedUntil: follower?.runner.streamedUntil)
      // Such a replica only records that the primary has confirmed its fence. The data itself is never behind.
      if plan.volumes.needNoCopy {
        status.replica?.age = .zero
        status.replica?.isAgeEstimated = false
      }
      if let problem = await follower?.problem {
        status.walProblem = problem.text
        status.walDetail = problem.detail
      }
      statuses.append(status)
    }
    return statuses
  }

  func checkDisks() async {
    var found: Set<String> = []
    for id in plans.keys where await store.isUnwritable(replicaOf: id) { found.insert(id) }
    unwritable = found
  }

  func promote(_ promotion: ReplicaPromotion) async throws -> Replica {
    // A volume that was never copied may be promoted empty only in a failover without the primary, because then the
    // user has already accepted the data loss.
    let allowsEmpty = plans[promotion.group]?.isPromoting == true
    let follower = plans[promotion.group]?.epoch == promotion.epoch ? followers[promotion.group]?.follower : nil
    let replica = try await jobs.run(promotion.group, isPreemptible: false) { [self] in
      try await follower?.runner.promote()
      return try await plainDirectory(of: promotion.group).promote(promotion, allowsEmpty: allowsEmpty, now: .now)
    }
    logger.notice("replica.promoted", metadata: ["group": "\(promotion.group)", "age": "\(replica.age)"])
    return replica
  }

  /// Retires the replicas that have no standby plan. Call this only after a manager has sent the complete state. Before
  /// that, a plan may be missing only because the journal was lost.
  func retireUnplanned() async {
    for id in store.replicaGroups where plans[id] == nil {
      do { try await jobs.run(id, isPreemptible: false) { try await self.retire(id) } } catch {
        if Task.isCancelled { return }
        logger.warning("replica.not-retired", metadata: ["group": "\(id)", "error": "\(store.explain(error))"])
      }
    }
  }

  /// Deletes one of each replica's two trees, if writing `extraBytes` would leave too little space for the services.
  func giveWay(toBytes extraBytes: Int64) async {
    for id in plans.keys {
      guard let directory = try? store.directory(of: id), let size = directory.doubledBytes,
        store.isShort(withCopyOf: size, extraBytes: extraBytes)
      else { continue }
      try? await jobs.run(id, isPreemptible: false) {
        if !directory.keepsServerWithoutSecondTree { _ = try await self.plainDirectory(of: id) }
        try await directory.removeSecondTree()
      }
      logger.warning("replica.second-tree-removed", metadata: ["group": "\(id)"])
    }
  }

  func accept(_ connection: PeerConnection, for group: String) { connections[group]?.yield(connection) }

  nonisolated func serve(_ group: String, from sender: NodeID, _ connection: PeerConnection) async throws {
    try await ReplicationLink.run(over: connection) { [self] link in
      var answer = ReplicationMessage.done
      do {
        let begin = try await link.receive()
        // Check the sender before `jobs.run`, so that a former primary cannot cancel the current primary's transfer.
        _ = try await plan(of: group, admitting: begin, from: sender)
        if try await wantsCopy(of: group, link) {
          try await jobs.run(group, isPreemptible: true) { try await self.receive(group, begin, from: sender, link) }
        }
      } catch {
        let error = store.explain(error)
        answer = .failed(code: error.code.rawValue, message: error.message)
      }
      // The primary closes the connection when it has read the answer.
      _ = try await link.ask(answer)
    }
  }

  private func retire(_ group: String) async throws {
    guard plans[group] == nil else { return }
    try await plainDirectory(of: group).retire(now: .now)
    logger.info("replica.retired", metadata: ["group": "\(group)"])
  }

  private func receive(
    _ group: String, _ begin: ReplicationMessage, from sender: NodeID, _ link: ReplicationLink
  ) async throws {
    let plan = try plan(of: group, admitting: begin, from: sender)
    let (arrivals, sink) = AsyncStream.makeStream(of: PeerConnection.self, bufferingPolicy: .bufferingNewest(4))
    connections[group] = sink
    defer { connections[group] = nil }
    var directory = try await plainDirectory(of: group)
    // Take the notes out, and store them again only on success. After a failed transfer they may not match the files.
    directory.notes = notes.removeValue(forKey: group) ?? TransferNotes()
    try await ReplicaReceiver(plan: plan, directory: directory, link: link, connections: arrivals).run()
    if plans[group]?.continues(plan) == true { notes[group] = directory.notes }
  }

  private func wantsCopy(of group: String, _ link: ReplicationLink) async throws -> Bool {
    guard let follower = followers[group]?.follower, await !follower.takesCopies else { return true }
    return try await follower.runner.decline(over: link)
  }

  /// The group's replica, once no standby server has its tree. Call this in a job.
  private func plainDirectory(of group: String) async throws -> ReplicaDirectory {
    let directory = try store.directory(of: group)
    try await directory.absorbReceivedWAL()
    try await followers[group]?.follower.runner.endServer()
    if directory.server != nil {
      if let databases { try await StandbyContainer(of: group, databases).remove() }
      try await directory.endServer()
    }
    return directory
  }

  private func plan(of group: String, admitting begin: ReplicationMessage, from sender: NodeID) throws -> StandbyPlan {
    guard case .begin(let epoch, let generation, let dataIDs) = begin else { throw ReplicationMessage.unexpected }
    guard let plan = plans[group], plan.primary == sender, plan.epoch == epoch, plan.generation == generation,
      plan.dataIDs == dataIDs
    else {
      throw WarrenError(.unavailable, "the two nodes disagree about the standby; check that both reach a manager")
    }
    guard plan.isPromoting else { return plan }
    throw WarrenError(.unavailable, "the standby is being promoted; see: warren volume list")
  }
}
