import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore
import Orchestration

/// The leader's background work on standbys. The nodes copy the data by themselves.
package struct StandbyLoops: Sendable {
  private static let interval = Duration.seconds(2)

  let loops: LoopContext
  let nodes: VolumeCopier
  let sealer: SecretSealer
  let monitor: ReplicaMonitor

  package init(loops: LoopContext, nodes: VolumeCopier, sealer: SecretSealer, monitor: ReplicaMonitor) {
    self.loops = loops
    self.nodes = nodes
    self.sealer = sealer
    self.monitor = monitor
  }

  private var store: ClusterStore { loops.store }
  private var clock: any Clock<Duration> { loops.clock }
  private var groups: [StandbyGroup] { store.view.standbyGroups.filter { $0.move == nil } }

  package func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await repeating("plan-standbys") { try await align(silent: await poll()) } }
      group.addTask {
        await store.follow([.standbyGroup]) { _ in monitor.track(groups) }
      }
    }
    monitor.track([])
  }

  /// Repeats `work` while the cluster has standbys. Failures are retried at the normal interval, because a backoff
  /// would leave the reported ages of the copies out of date.
  private func repeating(_ name: String, _ work: () async throws -> Void) async {
    await LeaderLoop(name, in: loops, retryDelay: Self.interval).run(wakingOn: .matching { $0.asksForStandby }) {
      guard store.view.usesStandbys else { return .done }
      try await work()
      return .tick(every: Self.interval)
    }
  }

  /// - Returns: the nodes that did not answer.
  private func poll() async -> Set<NodeID> {
    let asked = Set(groups.flatMap { [$0.primary, $0.standbyNode, $0.formerStandby] }.compactMap(\.self))
    return await withTaskGroup(of: [NodeID].self) { group in
      for node in asked {
        group.addTask {
          let stopwatch = Stopwatch(clock)
          let statuses = try? await withDeadline(.seconds(3), clock: clock) {
            try await nodes.operations(on: node, for: "").replicas?.listReplicas()
          }
          guard let statuses else { return [node] }
          monitor.record(statuses, from: node, asked: stopwatch)
          return []
        }
      }
      return await group.reduce(into: []) { $0.formUnion($1) }
    }
  }

  private func align(silent: Set<NodeID>) async throws {
    try await store.update(in: loops.term) {
      let reports = monitor.reports(of: $0.view.standbyGroups, now: store.now())
      try StandbyWatch(reports: reports, now: store.now()).apply(to: &$0)
      try StandbyPlanner(now: store.now(), silent: silent, newKey: sealer.newStandbyKey).align(&$0)
    }
  }
}

extension StoreChange {
  fileprivate var asksForStandby: Bool {
    switch self {
    case .volume(_, let new): new?.standby != nil
    case .service(_, let new): new?.spec.asksForStandby == true
    default: false
    }
  }
}
