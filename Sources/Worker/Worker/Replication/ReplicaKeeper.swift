import ClusterModel
import Logging
import VolumeStorage

/// The standby node's side of replication. It receives copies, promotes replicas, and retires replicas that no longer
/// have a standby plan.
actor ReplicaKeeper {
  private let store: ReplicaStore
  private let probe: DiskProbe?
  private let streams: WALStreams?
  private let logger: Logger
  private let jobs = GroupJobs()
  /// The plans in which this node is the current or the former standby.
  private var plans: [String: StandbyPlan] = [:]
  private var connections: [String: AsyncStream<PeerConnection>.Continuation] = [:]
  private var notes: [String: TransferNotes] = [:]
  /// The groups whose replica is on a file system that no longer accepts writes.
  private var unwritable: Set<String> = []

  init(store: ReplicaStore, probe: DiskProbe?, streams: WALStreams?, logger: Logger) {
    self.streams = streams
    self.probe = probe
    self.store = store
    self.logger = logger
  }

  func follow(_ plans: [String: StandbyPlan]) {
    for (id, old) in self.plans where plans[id]?.continues(old) != true {
      jobs.preempt(id)
      notes[id] = nil
    }
    self.plans = plans
  }

  func statuses() async -> [ReplicaStatus] {
    var statuses: [ReplicaStatus] = []
    for (id, plan) in plans {
      var status = ReplicaStatus(group: id)
      if unwritable.contains(id) || probe?.isOwnDiskSuspect == true { status.unwritableDataIDs = plan.dataIDs }
      status.replica = try? directory(of: id).replica(at: .now)
      // Such a replica only records that the primary has confirmed its fence. The data itself is never behind.
      if plan.volumes.needNoCopy {
        status.replica?.age = .zero
        status.replica?.isAgeEstimated = false
      }
      if let problem = await streams?.problem(of: id, status.replica) {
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

  /// See `ReplicaOperations.replayWAL`. The log is kept for another attempt if the replay was only interrupted.
  func replayWAL(of group: String) async throws -> ReplicaStatus {
    guard let streams, plans[group]?.isPromoting == true else {
      throw WarrenError(.unavailable, "the standby's node does not know of the failover yet; try again")
    }
    await streams.stop(group)
    return try await jobs.run(group, isPreemptible: false) { [store, logger] in
      let directory = try store.directory(of: group)
      let start = NodeTime.now.uptime
      var status = ReplicaStatus(group: group)
      do {
        status.replica = try await directory.replayWAL { try await streams.recovery.run($0, on: $1) }
        logger.notice("wal.replayed", metadata: ["group": "\(group)", "took": "\(NodeTime.now.uptime - start)"])
      } catch  where !Task.isCancelled && (error as? WarrenError)?.code != .unavailable {
        let problem = error as? WALProblem ?? WALProblem(text: store.explain(error).message)
        status.walProblem = problem.text
        status.walDetail = problem.detail
        logger.error("wal.not-replayed", metadata: ["group": "\(group)", "error": "\(problem.text) \(problem.detail)"])
        try await directory.dropWAL(toTrash: true)
      }
      return status
    }
  }

  func promote(_ promotion: ReplicaPromotion) async throws -> Replica {
    await streams?.stop(promotion.group)
    // A volume that was never copied may be promoted empty only in a failover without the primary, because then the
    // user has already accepted the data loss.
    let allowsEmpty = plans[promotion.group]?.isPromoting == true
    let replica = try await jobs.run(promotion.group, isPreemptible: false) { [store] in
      try await store.directory(of: promotion.group).promote(promotion, allowsEmpty: allowsEmpty, now: .now)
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
      try? await jobs.run(id, isPreemptible: false) { try await directory.removeSecondTree() }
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
        try await jobs.run(group, isPreemptible: true) { try await self.receive(group, begin, from: sender, link) }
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
    await streams?.stop(group)
    try await store.directory(of: group).retire(now: .now)
    logger.info("replica.retired", metadata: ["group": "\(group)"])
  }

  private func receive(
    _ group: String, _ begin: ReplicationMessage, from sender: NodeID, _ link: ReplicationLink
  ) async throws {
    let plan = try plan(of: group, admitting: begin, from: sender)
    let (arrivals, sink) = AsyncStream.makeStream(of: PeerConnection.self, bufferingPolicy: .bufferingNewest(4))
    connections[group] = sink
    defer { connections[group] = nil }
    var directory = try directory(of: group)
    // Take the notes out, and store them again only on success. After a failed transfer they may not match the files.
    directory.notes = notes.removeValue(forKey: group) ?? TransferNotes()
    do {
      try await ReplicaReceiver(plan: plan, directory: directory, link: link, connections: arrivals).run()
      if plans[group]?.continues(plan) == true { notes[group] = directory.notes }
      // Make the second tree now and not with the next transfer, so that a replay need not wait for it.
      if directory.continuesLiveWAL { _ = try await directory.begin(epoch: plan.epoch, keepsCopy: true, now: .now) }
    } catch  where store.explain(error).code == .resourceExhausted {
      // The log may take the room that the copy needs. Its primary is alive, and still has those commits.
      await streams?.stop(group)
      try await directory.dropWAL(toTrash: false)
      throw error
    }
  }

  private func directory(of group: String) throws -> ReplicaDirectory {
    try streams?.directory(of: group) ?? store.directory(of: group)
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
