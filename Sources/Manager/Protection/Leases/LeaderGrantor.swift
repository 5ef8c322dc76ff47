package import ClusterModel
package import ClusterStore
import DataRules
import Orchestration

/// Grants the leases that let a primary run the writers of its data. Lives for one leader term, and only in memory.
package actor LeaderGrantor {
  private let store: ClusterStore
  private let confirmLeadership: @Sendable () async throws -> Void
  private let stopwatch: Stopwatch
  private var grantors: [StandbyGroupID: LeaseGrantor] = [:]

  /// - Parameter confirmLeadership: a read barrier that fails unless this manager still leads in the same term.
  package init(
    store: ClusterStore, clock: any Clock<Duration> = .continuous,
    confirmLeadership: @escaping @Sendable () async throws -> Void
  ) {
    self.store = store
    self.confirmLeadership = confirmLeadership
    stopwatch = Stopwatch(clock)
  }

  package func answer(_ requests: [LeaseRequest], of node: NodeID) async throws -> [LeaseAnswer] {
    var stored: Set<LeaseRequest> = []
    for request in requests where try await perform(request, of: node) { stored.insert(request) }
    try await confirmLeadership()
    // No `await` may follow. This guarantees that once `status` sees a promotion in the store, it also sees every lease
    // that was granted before the promotion.
    let view = store.view
    return requests.map { request in
      switch request {
      case .release(let task, let data): return Self.release(data, of: task, on: node, in: view)
      case .pause, .commits: return stored.contains(request) ? .granted : .refused
      case .lease(let id, let epoch):
        guard let group = view.standbyGroups[StandbyGroupID(id)] else { return .refused }
        return grantors[group.id, default: LeaseGrantor(.leader)].answer(
          node, epoch: epoch, terms: group.leaseTerms, now: stopwatch.elapsed)
      }
    }
  }

  /// - Returns: whether the request asks for a change of the store, and the store has that now.
  private func perform(_ request: LeaseRequest, of node: NodeID) async throws -> Bool {
    switch request {
    case .lease, .release: false
    case .pause(let id, let daemon):
      try await store.update { try StandbyGroups.pause(StandbyGroupID(id), for: daemon, on: node, in: &$0) }
    case .commits(let id, let state):
      try await store.update { try StandbyServers.store(state, of: StandbyGroupID(id), from: node, in: &$0) }
    }
  }

  func status(of group: StandbyGroupID) -> GrantorStatus {
    let terms = store.view.standbyGroups[group]?.leaseTerms
    return grantors[group, default: LeaseGrantor(.leader)].status(terms: terms, durable: terms, now: stopwatch.elapsed)
  }

  func observe(_ standby: GrantorStatus, of group: StandbyGroupID, connectedFor: Duration) -> Promotion.Standby {
    grantors[group, default: LeaseGrantor(.leader)].observe(standby, connectedFor: connectedFor, now: stopwatch.elapsed)
  }

  private static func release(_ data: String, of id: TaskID, on node: NodeID, in view: StoreView) -> LeaseAnswer {
    guard let task = view.task(id), let binding = (task.volumes + task.paths).first(where: { $0.dataID == data })
    else { return .superseded }
    if let volume = view.volume(binding.volumeID) {
      guard volume.dataID == data, volume.nodeID ?? (volume.options.isShared ? node : nil) == node,
        volume.kind != .superseded
      else { return .superseded }
    }
    return task.isMeantToRun && view.standbyGroup(of: binding.volumeID) == nil ? .granted : .refused
  }
}
