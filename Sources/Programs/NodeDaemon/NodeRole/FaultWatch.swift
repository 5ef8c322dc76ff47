import ClusterModel
import ClusterSecurity
import ClusterStore
import ClusterTLS
import Conditions
import HostNetwork
import NodeMembership
import ProgramSupport
import ServiceLifecycle
import Worker

/// Checks for faults that only this node can detect: in its disks, certificate, firewall, mesh connections and Docker.
/// Also renews the disk space that the node reserves so that it can keep working on a full disk.
struct FaultWatch: Service {
  private static let interval = Duration.seconds(10)

  private let role: any NodeRole
  /// Nil on a manager that runs no containers.
  private let worker: WorkerOperations?
  /// Returns the peers' statuses, or nil if the mesh does not work on this node.
  private let peers: @Sendable () async -> [MeshPeerStatus]?
  private let isFirewallClosed: @Sendable (_ hasPeers: Bool) async -> Bool
  private let serviceNames: @Sendable () async -> Set<String>
  private let stoppedHelpers: @Sendable () async -> Set<String>
  /// Called after every check. Reports the faults to the cluster only if they have changed.
  private let report: @Sendable (NodeFaults) async -> Void

  init(_ role: any NodeRole, worker: WorkerNode) {
    self.role = role
    self.worker = worker.operations
    peers = { try? await worker.operations.listPeers() }
    isFirewallClosed = { await worker.firewall.isBlocked(hasPeers: $0) }
    serviceNames = { await worker.agent.serviceNames }
    stoppedHelpers = { await worker.stoppedHelpers() }
    report = { await worker.agent.report($0) }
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
    report = { faults in
      if faults == store.view.node(id)?.faults ?? NodeFaults() { return }
      // A failed write is retried by the next check.
      try? await store.update { try NodeReports.record(faults, of: id, in: &$0) }
    }
  }

  func run() async {
    try? await cancelWhenGracefulShutdown {
      var disks = DiskWatch(dataDirectory: role.configuration.dataDirectory, worker: worker)
      // The peers that were unreachable in the previous check. While this is nil, one failed check is enough to report
      // a peer. Otherwise a daemon restart would briefly clear the fault for a peer that is still unreachable.
      var suspects: Set<NodeID>?
      var stopped: Set<String> = []
      while true {
        // A failed renewal is retried in the next round.
        try? await role.renewReserve()
        try? await worker?.renewReserve()
        try await ContinuousClock().tick(every: Self.interval)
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
        faults.unfinishedTakeovers = UnfinishedTakeovers.stacks(in: role.configuration.dataDirectory)
        faults.dashboardProblem = role.dashboardProblem
        // A helper that has died is started again within seconds, so require two checks in a row here too.
        let stoppedBefore = exchange(&stopped, with: await stoppedHelpers())
        faults.failedHelpers = stopped.intersection(stoppedBefore).sorted()
        suspects = unreachable
        role.note(faults)
        await report(faults)
      }
    }
  }

  private static func dockerCopies(of services: Set<String>) -> [String] {
    if services.isEmpty { return [] }
    let running = DockerInstallation.all().flatMap(\.runningContainers).filter { !$0.isOneOff }
    return Array(services.intersection(running.map(\.serviceName)).sorted().prefix(NodeFaults.mostDockerCopies))
  }
}
