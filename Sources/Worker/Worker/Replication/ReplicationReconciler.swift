package import ClusterModel
import Foundation
package import Logging
import NIOConcurrencyHelpers
import VolumeStorage

/// Keeps standby copies up to date. It follows the journaled plans, so it needs no manager. See docs/design/copies.md.
package actor ReplicationReconciler: NodeReconciler, ReplicaOperations {
  /// At most one transfer starts per tick, so that many groups do not freeze their containers at the same time.
  private static let tick = Duration.milliseconds(500)
  private static let diskCheckInterval = Duration.seconds(2)

  /// The parts that a node needs for standby servers of PostgreSQL, in either role.
  package struct Databases: Sendable {
    let copies: DataCopier
    let runtime: ContainerdRuntime
    let secrets: SecretReconciler
    let runDirectory: String
    let askLeader: LeaseReconciler.AskLeader
    let isFenced: @Sendable (StandbyPlan) async -> Bool
    let mayRun: @Sendable (ClusterTask) async -> Bool

    /// - Parameter runDirectory: a directory under /run that nothing else uses. It is emptied.
    package init(
      copies: DataCopier, runtime: ContainerdRuntime, secrets: SecretReconciler, leases: LeaseReconciler,
      runDirectory: String, askLeader: @escaping LeaseReconciler.AskLeader
    ) {
      self.copies = copies
      self.runtime = runtime
      self.secrets = secrets
      self.runDirectory = runDirectory
      self.askLeader = askLeader
      isFenced = { await leases.isFencedNow($0) }
      mayRun = { await leases.mayRun($0) }
      try? FileManager.default.removeItem(atPath: runDirectory)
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
    let keeper = ReplicaKeeper(store: store, probe: probe, peers: peers, databases: databases, logger: logger)
    let listTasks = NIOLockedValueBox<ListTasks>({ [] })
    let tasks: ListTasks = { await listTasks.withLockedValue { $0 }() }
    let feeder = ReplicaFeeder(source: source, store: store, logger: logger, listTasks: tasks) {
      ReplicaSender(plan: $0, peers: peers, source: source, store: store, isFenced: isFenced, report: $1)
    }
    walSource = databases.map { WALSource($0, writers: { await feeder.health(of: $0.id) }, logger: logger) }
    node = peers.node
    self.peers = peers
    self.listTasks = listTasks
    self.store = store
    self.keeper = keeper
    self.feeder = feeder
    self.giveBack = giveBack
    peers.serve(.replication) { try await keeper.serve($0, from: $1, $2) }
    peers.serve(.files) { group, _, connection in await keeper.accept(connection, for: group) }
    guard let source = walSource else { return }
    peers.serve(.wal) { group, node, connection in
      try await source.serve(group, from: node, connection) { await feeder.note($0, of: group) }
    }
    peers.serve(.database) { group, node, connection in
      try await source.primary(of: group, for: node)?.relay(connection)
    }
  }

  /// Sets where the states of the node's tasks come from. The agent, which has them, is made after its reconcilers.
  package nonisolated func watchWriters(among list: @escaping ListTasks) { listTasks.withLockedValue { $0 = list } }

  package func take(_ state: Assignment) async {
    guard state.isComplete || !state.standbys.isEmpty else { return }
    state.apply(\.standbys, to: &plans) { $0 }
    let servers = plans.filter { $0.value.group.server != nil }
    let copies = plans.filter { [$0.value.standbyNode, $0.value.group.formerStandby].contains(node) }
    await keeper.follow(copies, shares: servers.count)
    await feeder.follow(plans.filter { $0.value.primary == node })
    await walSource?.follow(servers.filter { $0.value.primary == node }, shares: servers.count)
    if state.isComplete { hasAllPlans = true }
    wakeUps.send()
    cleanUps.send()
  }

  package func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { for await _ in self.cleanUps.stream { await self.cleanUp() } }
      group.addTask { await self.walSource?.run() }
      for await _ in wakeUps.stream {
        while !plans.isEmpty, (try? await ContinuousClock().tick(every: Self.tick)) != nil {
          group.addTask { await self.feeder.sendDueCopy() }
          group.addTask { await self.watchDisks() }
        }
      }
    }
    await keeper.stopServers()
  }

  package func restore(_ running: [AdoptedContainer]) async -> Set<String> {
    for adopted in running { await walSource?.adopt(adopted.container) }
    return []
  }

  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    let created = try await create(request.inputs)
    var container = request.container
    container.task.status.take(created)
    try await walSource?.prepare(container)
    return created
  }

  package func release(_ containerID: String) async { await walSource?.release(containerID) }

  package func expectStop() async {
    async let primaries: Void? = walSource?.expectStop()
    await keeper.expectStop()
    await primaries
  }

  package func expectShutdown() async { await keeper.expectStop() }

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
    for index in sent.indices {
      sent[index].roundTrip = plans[sent[index].group]?.standbyNode.flatMap(peers.roundTrip)
      await walSource?.describe(&sent[index])
    }
    return sent + (await keeper.statuses())
  }

  package func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws {
    do { try await feeder.sync(sync, report: report) } catch { throw store.explainCopy(error) }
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
