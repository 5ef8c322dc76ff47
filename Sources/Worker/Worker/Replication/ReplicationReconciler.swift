package import ClusterModel
package import Logging
import NIOConcurrencyHelpers
import VolumeStorage

/// Keeps standby copies up to date. It follows the journaled plans, so it needs no manager. See docs/design/copies.md.
package actor ReplicationReconciler: NodeReconciler, ReplicaOperations {
  /// At most one transfer starts per tick, so that many groups do not freeze their containers at the same time.
  private static let tick = Duration.milliseconds(500)
  private static let diskCheckInterval = Duration.seconds(2)

  /// What a node needs to stream the logs of databases.
  package struct Databases: Sendable {
    fileprivate var source: WALSource
    fileprivate var containers: PostgresContainers

    /// - Parameters:
    ///   - runDirectory: a directory under /run that nothing else uses.
    ///   - holdsLease: whether this node may run the containers that write to a plan's data.
    package init(
      copies: DataCopier, runtime: ContainerdRuntime, runDirectory: String,
      holdsLease: @escaping @Sendable (StandbyPlan) async -> Bool
    ) {
      source = WALSource(copies: copies, holdsLease: holdsLease)
      containers = PostgresContainers(runtime: runtime, directory: runDirectory)
    }
  }

  package typealias ListTasks = @Sendable () async -> [ClusterTask]

  private let node: NodeID
  private let peers: PeerChannel
  private let listTasks: NIOLockedValueBox<ListTasks>
  private let store: ReplicaStore
  private let feeder: ReplicaFeeder
  private let keeper: ReplicaKeeper
  private let walSource: WALSource?
  private let walStreams: WALStreams?
  private let giveBack: @Sendable (StandbyPlan) async throws -> Void
  private let wakeUps = ChangeSignal()
  private let cleanUps = ChangeSignal()
  private var plans: [String: StandbyPlan] = [:]
  private var hasAllPlans = false
  private var isWatchingDisks = false
  private var nextDiskCheck = Duration.zero

  /// The host paths of this node whose writers have a fence.
  var fencedPaths: [String] {
    plans.values.filter { $0.group.primary == node && $0.group.policy.failover.hasFence }.flatMap(\.volumes)
      .compactMap(\.hostPath)
  }

  /// - Parameters:
  ///   - probe: tells whether this node's disks finish writes.
  ///   - giveBack: gives a plan's lease back, after its final copy.
  ///   - isFenced: whether the containers that write to a plan's data are fenced; see `LeaseReconciler`.
  package init(
    volumes: VolumeReconciler, source: any ReplicaSource, peers: PeerChannel, probe: DiskProbe? = nil,
    databases: Databases? = nil, logger: Logger,
    giveBack: @escaping @Sendable (StandbyPlan) async throws -> Void = { _ in },
    isFenced: @escaping @Sendable (StandbyPlan) async -> Bool
  ) {
    let store = ReplicaStore(directories: volumes.mounter.directories, copies: volumes.copies)
    walSource = databases?.source
    walStreams = databases.map { WALStreams(store: store, peers: peers, containers: $0.containers, logger: logger) }
    let keeper = ReplicaKeeper(store: store, probe: probe, streams: walStreams, logger: logger)
    let listTasks = NIOLockedValueBox<ListTasks>({ [] })
    let tasks: ListTasks = { await listTasks.withLockedValue { $0 }() }
    let feeder = ReplicaFeeder(source: source, store: store, logger: logger, listTasks: tasks) {
      ReplicaSender(plan: $0, peers: peers, source: source, store: store, isFenced: isFenced, report: $1)
    }
    node = peers.node
    self.peers = peers
    self.listTasks = listTasks
    self.store = store
    self.keeper = keeper
    self.feeder = feeder
    self.giveBack = giveBack
    peers.serve(.replication) { try await keeper.serve($0, from: $1, $2) }
    peers.serve(.files) { group, _, connection in await keeper.accept(connection, for: group) }
    guard let source = databases?.source else { return }
    peers.serve(.wal) { group, node, connection in
      try await source.serve(group, from: node, connection) { await feeder.note($0, from: $1, of: group) }
    }
    peers.serve(.database) { _, node, connection in try await source.relay(connection, from: node) }
  }

  /// Sets where the states of the node's tasks come from. The agent, which has them, is made after its reconcilers.
  package nonisolated func watchWriters(among list: @escaping ListTasks) { listTasks.withLockedValue { $0 = list } }

  package func take(_ state: Assignment) async {
    guard state.isComplete || !state.standbys.isEmpty else { return }
    state.apply(\.standbys, to: &plans) { $0 }
    await keeper.follow(plans.filter { [$0.value.standbyNode, $0.value.group.formerStandby].contains(node) })
    await feeder.follow(plans.filter { $0.value.primary == node })
    await walSource?.follow(plans.filter { $0.value.primary == node })
    await walStreams?.follow(plans.filter { $0.value.standbyNode == node })
    if state.isComplete { hasAllPlans = true }
    wakeUps.send()
    cleanUps.send()
  }

  package func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { for await _ in self.cleanUps.stream { await self.cleanUp() } }
      for await _ in wakeUps.stream {
        while !plans.isEmpty, (try? await ContinuousClock().tick(every: Self.tick)) != nil {
          group.addTask { await self.feeder.sendDueCopy() }
          group.addTask { await self.watchDisks() }
          await walStreams?.startDue()
        }
      }
    }
    await walStreams?.stopAll()
  }

  package func transition(_ container: TaskContainer, to stage: ContainerStage) async {
    if stage == .stopping { await walSource?.expectStop(of: container.id) }
  }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async { cleanUps.send() }

  package func shutDown(isIdle: @escaping @Sendable () async -> Bool) async {
    let wasIdle = await plans.isEmpty ? false : isIdle()
    await feeder.sendLastCopies { [giveBack] plan in
      if wasIdle, await isIdle() { try await giveBack(plan) }
    }
  }

  package func leave() async {
    await take(.complete([]))
    await cleanUp()
  }

  package func listReplicas() async -> [ReplicaStatus] {
    var sent = await feeder.statuses
    for index in sent.indices { sent[index].roundTrip = plans[sent[index].group]?.standbyNode.flatMap(peers.roundTrip) }
    return sent + (await keeper.statuses())
  }

  package func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws {
    do { try await feeder.sync(sync, report: report) } catch { throw store.explainCopy(error) }
  }

  package func replayWAL(ofGroup group: String) async throws -> ReplicaStatus {
    do { return try await keeper.replayWAL(of: group) } catch { throw store.explain(error) }
  }

  package func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica {
    do { return try await keeper.promote(promotion) } catch { throw store.explain(error) }
  }

  /// Removes the extra copies kept for standbys, if writing `extraBytes` would leave too little space for the services.
  package func giveWay(toBytes extraBytes: Int64) async {
    guard store.isShort(withCopyOf: .max, extraBytes: extraBytes) else { return }
    await feeder.giveWay(toBytes: extraBytes)
    await keeper.giveWay(toBytes: extraBytes)
  }

  private func watchDisks() async {
    if isWatchingDisks { return }
    isWatchingDisks = true
    defer { isWatchingDisks = false }
    if NodeTime.now.uptime >= nextDiskCheck {
      nextDiskCheck = NodeTime.now.uptime + Self.diskCheckInterval
      await feeder.watchWriters()
      await feeder.checkDisks()
      await keeper.checkDisks()
    }
    await giveWay(toBytes: 0)
  }

  private func cleanUp() async {
    guard hasAllPlans else { return }
    store.removeIndexes(keeping: Set(plans.filter { $0.value.primary == node }.keys))
    await keeper.retireUnplanned()
  }
}
