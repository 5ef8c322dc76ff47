import ClusterModel
import ClusterStore
package import ManagerCore

/// The leader's loops for shared storage. They move writers, and keep track of the nodes that have each file system.
package struct SharedStorageLoops: Sendable {
  struct NodePath: Hashable {
    let node: NodeID
    let path: String
  }

  private static let inspectionInterval = Duration.seconds(5)
  /// How many inspections pass before a mount that has failed the proof gets another token.
  private static let inspectionsPerRetry = 120

  let context: OperationContext
  let loops: LoopContext

  package init(context: OperationContext, loops: LoopContext) {
    self.context = context
    self.loops = loops
  }

  private var store: ClusterStore { context.store }

  package func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await LeaderLoop("move-writers", in: loops).run(wakingOn: .matching { $0.mayMoveWriters }, move) }
      group.addTask { await watchMounts() }
    }
  }

  private func move() async throws -> LeaderLoop.Next {
    guard store.view.volumes.contains(where: { $0.shared != nil }) else { return .done }
    _ = try await context.update { try WriterGroup.moveAll(now: store.now(), in: &$0) }
    let isWaiting = WriterGroup.awaitsReturnedNode(now: store.now(), in: store.view)
    return isWaiting ? .again(after: Self.inspectionInterval) : .done
  }

  private func watchMounts() async {
    var missed: Set<NodePath> = []
    var tested: [NodePath: NodeMount] = [:]
    var inspections = 0
    await LeaderLoop("inspect-mounts", in: loops).run(wakingOn: [.volume]) {
      let view = store.view
      let records = view.volumes.filter { $0.shared?.mounts.isEmpty == false }
      if records.isEmpty { return .done }
      let users = view.volumeUsers()
      let paths = Set(records.filter { users[$0.id] != nil }.compactMap(\.hostPath)).sorted()
      let inspected = await context.nodes.inspectMounts(of: paths, in: view)
      inspections += 1
      if inspections.isMultiple(of: Self.inspectionsPerRetry) { tested = [:] }
      let proofs = await context.nodes.prove(inspected, in: view) {
        tested[NodePath(node: $0, path: $1)] != inspected[$0]?[$1]
      }
      for (node, mounts) in inspected {
        for (path, mount) in mounts { tested[NodePath(node: node, path: path)] = mount }
      }
      let earlier = missed
      missed = try await context.update { transaction in
        try Self.note(inspected, proofs, of: paths, missedBefore: earlier, now: store.now(), in: &transaction)
      }
      return .tick(every: Self.inspectionInterval)
    }
  }

  /// A mount counts as unavailable after two inspections, so that a busy server causes no writes.
  /// - Returns: the mounts that this inspection has missed.
  static func note(
    _ inspected: [NodeID: [String: NodeMount]], _ proofs: [String: PathProof], of paths: [String],
    missedBefore: Set<NodePath>, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> Set<NodePath> {
    var missed: Set<NodePath> = []
    for old in transaction.view.volumes {
      guard let path = old.hostPath, old.shared != nil else { continue }
      var record = old
      guard paths.contains(path) else {
        // Nothing inspects an unused path, so nothing else would end this state.
        record.shared?.unavailable = []
        record.shared?.forgetNodes { transaction.view.node($0) == nil }
        try SharedRecords.put(record, in: &transaction)
        continue
      }
      record.shared = (proofs[path] ?? PathProof(mounts: inspected.compactMapValues { $0[path] })).sharing(of: old)
      record.shared?.forgetNodes { transaction.view.node($0) == nil }
      for (node, mount) in record.shared?.mounts ?? [:] {
        guard let answer = inspected[node], answer[path] != mount else { continue }
        let place = NodePath(node: node, path: path)
        missed.insert(place)
        if missedBefore.contains(place) { record.shared?.unavailable.insert(node) }
      }
      // Such a task would wait for the earlier mount for good.
      let outdated = transaction.view.tasks(using: [old]).filter { task in
        guard task.status.state != .running, let node = task.nodeID, let mount = old.shared?.mounts[node] else {
          return false
        }
        return record.shared?.mounts[node] != mount
      }
      try VolumeRecords.stop(outdated, now: now, in: &transaction)
      try SharedRecords.put(record, in: &transaction)
    }
    return missed
  }
}

extension StoreChange {
  fileprivate var mayMoveWriters: Bool {
    switch self {
    case .node, .standbyGroup, .cluster: true
    case .volume(let old, let new): (new ?? old)?.shared != nil
    case .service(let old, let new): old?.spec != new?.spec
    case .task(let old, let new):
      (new ?? old)?.spec.container.mounts.isEmpty == false && old?.status.state != new?.status.state
    default: false
    }
  }
}
