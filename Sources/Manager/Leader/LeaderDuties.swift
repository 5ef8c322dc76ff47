package import ClusterModel
package import ClusterStore
package import Conditions
package import Consensus
import DataRules
package import Dispatching
import FileCopy
package import Forecast
import Ingress
import Lego
package import Logging
package import ManagerCore
import Migrations
import NIOConcurrencyHelpers
import NodeMembership
package import Protection
import ServiceLifecycle
import Stacks

/// Runs the leader's work: dispatching to workers, the control loops and Raft membership. All of it is recreated each
/// time this manager becomes the leader, so that no state carries over from an earlier term.
package final class LeaderDuties: Service {
  private let store: ClusterStore
  private let log: RaftMember
  private let downAfter: Duration
  private let sealer: SecretSealer
  private let logger: Logger
  private let lego = Lego()
  private let current = NIOLockedValueBox<Dispatcher?>(nil)
  private let nodes = NIOLockedValueBox(VolumeCopier { _ in nil })
  private let backups = NIOLockedValueBox<BackupContext?>(nil)
  private let imageProvider = NIOLockedValueBox<(any ImageProvider)?>(nil)
  private let workers = NIOLockedValueBox<ImageCollector.Reach>({ _ in nil })
  package let activity = OperationActivity()
  package let conditionReader: ConditionReader
  package let forecaster: Forecaster
  package let alertSender: AlertSender

  /// - Parameter downAfter: how long a node may be silent before it counts as down.
  package init(
    store: ClusterStore, log: RaftMember, downAfter: Duration, sealer: SecretSealer,
    alertTransport: any AlertTransport, logger: Logger
  ) {
    self.store = store
    self.log = log
    self.downAfter = downAfter
    self.sealer = sealer
    self.logger = logger
    conditionReader = ConditionReader(store: store) { log.overview }
    forecaster = Forecaster(store: store, replicas: conditionReader.replicas)
    alertSender = AlertSender(sealer: sealer, transport: alertTransport)
  }

  /// Gives operations access to the nodes. Must be called before `run`.
  package func attach(to nodes: VolumeCopier) { self.nodes.withLockedValue { $0 = nodes } }
  package func attach(_ backups: BackupContext) { self.backups.withLockedValue { $0 = backups } }
  package func attach(images: any ImageProvider) { imageProvider.withLockedValue { $0 = images } }
  package func attach(workers: @escaping ImageCollector.Reach) { self.workers.withLockedValue { $0 = workers } }

  /// Nil while this manager does not lead.
  package var activeDispatcher: Dispatcher? { current.withLockedValue { $0 } }

  /// Waits until this manager, having become the leader, has started the leader's work.
  /// - Throws: `unavailable` if that takes too long, or the leadership has ended.
  package func begun() async throws {
    let deadline = ContinuousClock.now + .seconds(2)
    // Polling is good enough here, because the wait lasts a few milliseconds and happens once per term.
    while activeDispatcher == nil, ContinuousClock.now < deadline { try await Task.sleep(for: .milliseconds(5)) }
    _ = try dispatcher()
  }

  /// - Throws: `unavailable` while this manager does not lead.
  package func dispatcher() throws(WarrenError) -> Dispatcher {
    if let dispatcher = activeDispatcher { return dispatcher }
    throw WarrenError(.unavailable, "this manager is not the leader, which holds the workers' sessions; try again")
  }

  /// Runs until cancelled or shut down.
  package func run() async throws {
    await cancelWhenGracefulShutdown {
      var duties: Task<Void, Never>?
      for await leadership in self.log.leadershipChanges() {
        // Stop the previous term's work, and wait for it to end, before starting the next term's work.
        duties?.cancel()
        await duties?.value
        duties = leadership.isLeader ? Task { await self.serve(leadership) } : nil
      }
      duties?.cancel()
      await duties?.value
      // Wait for the shutdown. If the Raft log has failed, an early return would be reported and hide that error.
      try? await gracefulShutdown()
    }
  }

  /// Runs a loop whose pass reads the whole cluster. Swift's pool has one thread for each core, so on a small machine
  /// two such passes would hold up the heartbeats of all worker sessions.
  private static func onOwnThread(_ loop: @Sendable () async -> Void) async { try? await BlockingExecutor.run(loop) }

  /// Converts the data of earlier releases, once no manager is outdated. The control loops know only the new shape.
  /// - Returns: false if the leadership has ended first.
  private func migrate(in loops: LoopContext) async -> Bool {
    if store.view.isMigrated { return true }
    guard await store.until([.node], { $0.outdatedManagers.isEmpty }) else { return false }
    await Migrations.run(in: loops, sealer: sealer)
    return !Task.isCancelled
  }

  private func serve(_ leadership: Leadership) async {
    logger.notice("leadership.begun", metadata: ["term": "\(leadership.term)"])
    let grantor = LeaderGrantor(store: store) { [log] in
      _ = try await log.readBarrier()
      // A read barrier also succeeds on a follower, so check that this manager still leads.
      let now = log.leadership
      guard now.isLeader, now.term == leadership.term else {
        throw WarrenError(.unavailable, "the leader changed; retry the request")
      }
    }
    let failures = conditionReader.loopFailures
    defer { failures.removeAll() }
    let loops = LoopContext(store: store, term: leadership.term, failures: failures, logger: logger)
    let dispatcher = Dispatcher(
      store: store, term: leadership.term, downAfter: downAfter, sealer: sealer, grantor: grantor, failures: failures,
      reportBackups: { records, node in
        try await loops.store.update(in: loops.term) { try BackupReports.store(records, from: node, in: &$0) }
      }, logger: logger)
    let control = ControlLoops(
      store: store, term: leadership.term, now: store.now, failures: failures, logger: logger)
    let members = MemberLoop(loops: loops, log: log, downAfter: downAfter)
    let certificates = CertificateLoop(loops: loops, sealer: sealer, client: lego) { await dispatcher.connectedNodes }
    let leases = LeaderLeases(store: store, grantor: grantor, nodes: nodes.withLockedValue { $0 }) {
      await dispatcher.sessionAge(of: $0)
    }
    let context = OperationContext(
      store: store, term: leadership.term, nodes: nodes.withLockedValue { $0 }, activity: activity, sealer: sealer)
    let performer = OperationDispatch(
      context: context, backups: RestoreSources(sealer: sealer), backupContext: backups.withLockedValue { $0 },
      revokeLeases: leases.revoke)
    let failovers = FailoverLoop(
      context: context, leaseObstacle: leases.obstacle, obstacles: conditionReader.failoverObstacles, loops: loops)
    let standbys = StandbyLoops(loops: loops, nodes: context.nodes, sealer: sealer, monitor: conditionReader.replicas)
    let alerts = AlertLoop(
      loops: loops, reader: conditionReader, sender: alertSender,
      confirmQuorum: { [log] in _ = try await log.readBarrier() }, connected: { await dispatcher.connectedNodes })
    let images = ImageCollector(loops: loops, reach: workers.withLockedValue { $0 })
    current.withLockedValue { $0 = dispatcher }
    await withDiscardingTaskGroup { group in
      group.addTask { try? await dispatcher.run() }
      group.addTask { await members.run() }
      group.addTask { await Self.onOwnThread(alerts.run) }
      guard await migrate(in: loops) else { return }
      group.addTask { try? await control.run() }
      group.addTask { await standbys.run() }
      group.addTask { await certificates.run() }
      group.addTask { await failovers.run() }
      group.addTask { [forecaster] in await Self.onOwnThread { await forecaster.run(in: loops) } }
      group.addTask { await StackAdoption.run(in: loops) }
      group.addTask { await Self.onOwnThread { await Respreading.run(context, in: loops) } }
      group.addTask { await AutoRemoval.run(in: loops) }
      group.addTask { await AuthorityRotation.run(in: loops) }
      group.addTask { await images.run() }
      if let provider = imageProvider.withLockedValue({ $0 }) {
        let keeper = ImageKeeper(
          loops: loops, reach: workers.withLockedValue { $0 }, provider: provider, replicas: conditionReader.replicas,
          shortages: forecaster.imageShortages)
        group.addTask { await Self.onOwnThread(keeper.run) }
      }
      group.addTask { await PlatformSurvey(context).run(in: loops) }
      group.addTask { await PathSurvey.run(context, in: loops) }
      group.addTask { [conditionReader] in await CopyWatch(context, reader: conditionReader).run(in: loops) }
      group.addTask { await UpdateLoop.run(context, in: loops) }
      if let backups = backups.withLockedValue({ $0 }) {
        group.addTask { await BackupLoops(context: backups, loops: loops).run() }
      }
      group.addTask { [store] in
        // Release the volume locks of earlier terms. This also waits until the view has all earlier commits.
        await LeaderLoop("unlock-volumes", in: loops, retryDelay: .seconds(1)).run {
          try await store.update { try $0.unlockVolumes { $0.term != leadership.term } }
          return .done
        }
        async let upkeep: Void = DataUpkeep(context: context, loops: loops).run()
        async let sharing: Void = SharedStorageLoops(context: context, loops: loops).run()
        await OperationRunner(context: context, performer: performer, loops: loops).run()
        await upkeep
        await sharing
      }
    }
    current.withLockedValue { if $0 === dispatcher { $0 = nil } }
    logger.notice("leadership.ended", metadata: ["term": "\(leadership.term)"])
  }
}
