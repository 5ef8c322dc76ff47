import ClusterModel
import ClusterSecurity
import ClusterStore
import ClusterTLS
import Conditions
import HostNetwork
import NIOConcurrencyHelpers
import NodeMembership
import ProgramSupport
import ServiceLifecycle
import Worker

/// Checks for faults that only this node can detect: in its disks, certificate, firewall, mesh connections and Docker.
/// Also renews the disk space that the node reserves so that it can keep working on a full disk.
struct FaultWatch: Service {
  private static let interval = Duration.seconds(10)
  private static let stallInterval = Duration.seconds(5)

  private let role: any NodeRole
  /// Nil on a manager that runs no containers.
  private let worker: WorkerOperations?
  /// Returns the peers' statuses, or nil if the mesh does not work on this node.
  private let peers: @Sendable () async -> [MeshPeerStatus]?
  private let isFirewallClosed: @Sendable (_ hasPeers: Bool) async -> Bool
  private let serviceNames: @Sendable () async -> Set<String>
  private let stoppedHelpers: @Sendable () async -> Set<String>
  /// Called after every check. Reports the faults to the cluster only if they have changed.
  private let send: @Sendable (NodeFaults) async -> Void
  private let probe: DiskProbe
  /// The result of the last full check, and the stalled disks. Those are found apart, since a stall blocks that check.
  private let found = NIOLockedValueBox<(checked: NodeFaults?, stalled: [DiskFault])>((nil, []))

  init(_ role: any NodeRole, worker: WorkerNode) {
    self.role = role
    self.worker = worker.operations
    peers = { try? await worker.operations.listPeers() }
    isFirewallClosed = { await worker.firewall.isBlocked(hasPeers: $0) }
    serviceNames = { await worker.agent.serviceNames }
    stoppedHelpers = { await worker.stoppedHelpers() }
    send = { await worker.agent.report($0) }
    probe = worker.diskProbe
  }

  /// Creates the watch for a manager without containers. It has no worker session, so it writes faults to the store.
  init(_ role: any NodeRole, store: ClusterStore) {
    let id = role.configuration.nodeID
    self.role = role
    worker = nil
    peers = { [] }
    isFirewallClosed = { _ in false }
    serviceNames = { [] }
    stoppedHelpers = { [] }
    probe = DiskProbe(dataDirectory: role.configuration.dataDirectory)
    send = { faults in
      if faults == store.view.node(id)?.faults ?? NodeFaults() { return }
      // A failed write is retried by the next check.
      try? await store.updateBeforeMigration { try NodeReports.record(faults, of: id, in: &$0) }
    }
  }

  func run() async {
    try? await cancelWhenGracefulShutdown { try await firstToEnd(checkAll, watchStalls) }
  }

  private func watchStalls() async throws {
    probe.watch(await WatchedDisk.find(own: [role.configuration.dataDirectory]).disks)
    while true {
      var stalled: [DiskFault] = []
      for disk in probe.check() {
        let fault = disk.stall(volumes: await worker?.volumeWriters() ?? ("", []), now: .now)
        stalled.append(fault.continuing(found.withLockedValue(\.stalled)))
      }
      if found.withLockedValue({ exchange(&$0.stalled, with: stalled) }) != stalled || !stalled.isEmpty {
        await report(nil)
      }
      try await ContinuousClock().tick(every: Self.stallInterval)
    }
  }

  /// - Parameter checked: nil to repeat the result of the last full check.
  private func report(_ checked: NodeFaults?) async {
    let faults = found.withLockedValue { found in
      found.checked = checked ?? found.checked
      var faults = found.checked ?? NodeFaults()
      faults.disks =
        found.stalled + faults.disks.filter { disk in !found.stalled.contains { $0.directory == disk.directory } }
      return faults
    }
    role.note(faults)
    await send(faults)
  }

  private func checkAll() async throws {
    var disks = DiskWatch(dataDirectory: role.configuration.dataDirectory, worker: worker, probe: probe)
    // The peers that were unreachable in the previous check. While this is nil, one failed check is enough to report
    // a peer. Otherwise a daemon restart would briefly clear the fault for a peer that is still unreachable.
    var suspects: Set<NodeID>?
    var stopped: Set<String> = []
    var reported: NodeFaults?
    while true {
      // A failed renewal is retried in the next round.
      try? await role.renewReserve()
      try? await worker?.renewReserve()
      try await awaitNextCheck(after: reported)
      var faults = NodeFaults()
      await disks.check(&faults, services: await serviceNames())
      faults.daysUntilFull = worker?.recorder?.daysUntilFull ?? 0
      faults.certificateExpiresAt = role.credentials.value.flatMap {
        CertificateConditions.nearExpiry(of: $0.certificate, now: .now)
      }
      // A peer also looks unreachable while its connection is being set up, so require two failed checks in a row.
      let statuses = await peers()
      let unreachable = Set((statuses ?? []).filter { $0.path == .unreachable }.map(\.peer))
      let confirmed = unreachable.intersection(suspects ?? unreachable)
      faults.unreachablePeers = Array(confirmed.sorted().prefix(NodeFaults.mostPeers))
      faults.isMeshDown = statuses == nil
      faults.isFirewallClosed = await isFirewallClosed(statuses?.isEmpty == false)
      faults.dockerCopies = Self.dockerCopies(of: await serviceNames())
      UnfinishedTakeovers.check(&faults, in: role.configuration.dataDirectory)
      faults.dashboardProblem = role.dashboardProblem
      // A helper that has died is started again within seconds, so require two checks in a row here too.
      let stoppedBefore = exchange(&stopped, with: await stoppedHelpers())
      faults.failedHelpers = stopped.intersection(stoppedBefore).sorted()
      suspects = unreachable
      await report(faults)
      reported = faults
    }
  }

  /// Beside Docker, reports a takeover within a second, because the leader guards its stacks only from then on.
  private func awaitNextCheck(after reported: NodeFaults?) async throws {
    let clock = ContinuousClock()
    guard var faults = reported, !DockerInstallation.all().isEmpty else {
      return try await clock.tick(every: Self.interval)
    }
    for _ in 0..<Self.interval.components.seconds {
      try await clock.tick(every: .seconds(1))
      let before = faults
      UnfinishedTakeovers.check(&faults, in: role.configuration.dataDirectory)
      if faults != before { await report(faults) }
    }
  }

  private static func dockerCopies(of services: Set<String>) -> [String] {
    if services.isEmpty { return [] }
    let running = DockerInstallation.all().flatMap(\.runningContainers).filter { !$0.isOneOff }
    return Array(services.intersection(running.map(\.serviceName)).sorted().prefix(NodeFaults.mostDockerCopies))
  }
}
