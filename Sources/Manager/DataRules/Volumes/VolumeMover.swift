package import ClusterModel
import ClusterStore
package import ManagerCore
import Orchestration

/// Carries out a stored move or drain.
///
/// One transaction switches the volumes to their verified copies. Until then the old directories remain the volumes'
/// data, so an interrupted move is undone by unlocking, and can start over.
package struct VolumeMover {
  let context: OperationContext
  let id: OperationID
  /// The target node, or nil to let the leader choose.
  var requestedNode: NodeID?

  package init(context: OperationContext, id: OperationID, requestedNode: NodeID? = nil) {
    self.context = context
    self.id = id
    self.requestedNode = requestedNode
  }

  /// Attempts are limited because each attempt stops the containers that use the volume.
  package static let mostAttempts = 5
  /// How long an interrupted move waits for its nodes. The volume is not locked meanwhile.
  package static let nodeWait = Duration.seconds(120)

  private var store: ClusterStore { context.store }

  package func moveVolume() async throws {
    let name = try store.view.findOperation(id.rawValue).subject
    try await move(name, isLast: true)
  }

  /// Moves the node's volumes, then drains it. Otherwise a task with an anonymous volume would leave without its data.
  package func drainNode(grace: Duration) async throws {
    while true {
      switch try await context.update({ try advanceDrain(deadline: store.now() + grace, in: &$0) }) {
      case .drained: return
      case .waitsForLock: try await context.pause()
      case .move(let name): try await moveOrKeep(name)
      }
    }
  }

  private func moveOrKeep(_ name: String) async throws {
    do {
      try await move(name, isLast: false)
    } catch let error as WarrenError where [.failedPrecondition, .notFound].contains(error.code) {
      let operation = try store.view.findOperation(id.rawValue)
      let nodes = [NodeID(operation.subject), operation.targetNode].compactMap(\.self)
      // If a node is lost during a copy, fail the drain instead of leaving the volume behind.
      if operation.attempts > 0, !nodes.allSatisfy(context.nodes.isConnected) { throw error }
      try await context.update { transaction in
        try Operations.abandonAttempt(of: id, in: &transaction)
        try transaction.advance(id) {
          $0.attempts = 0
          $0.findings.append(Finding(.kept, ObjectName(.volume, name), on: NodeID($0.subject), text: error.message))
        }
      }
    }
    try await context.collectGarbage(of: id)
  }

  /// Plans the move, and retries while nodes may still come back. Each retry plans from scratch, so a move whose target
  /// was lost can choose another target.
  private func plan(moving name: String) async throws -> VolumeMovePlan {
    var waited = Duration.zero
    while true {
      let view = store.view
      let operation = try view.findOperation(id.rawValue)
      let volume = try view.findVolume(name)
      if operation.attempts >= Self.mostAttempts {
        throw WarrenError(
          .deadlineExceeded,
          "the move of volume \(name) was interrupted \(operation.attempts) times; it stays where it was; "
            + "check the network between its nodes and the leader, then try again")
      }
      do {
        let plan = try VolumeMovePlan(moving: volume, to: try requestedNode.map(view.findNode), in: view)
        try context.nodes.requireNodes(of: plan)
        return plan
      } catch {
        let involved = operation.attempts > 0 ? [volume.nodeID, operation.targetNode].compactMap(\.self) : []
        let workers = view.nodes.filter(\.isWorker).map(\.id)
        let mayReturn = workers.contains { node in
          context.isReconnecting(node) || involved.contains(node) && view.node(node)?.state != .ready
        }
        guard mayReturn, waited < Self.nodeWait else { throw error }
      }
      context.activity.report(CopyProgress("waiting for nodes"), of: id)
      try await context.pause()
      waited += OperationContext.pollInterval
    }
  }

  private func move(_ name: String, isLast: Bool) async throws {
    let plan = try await plan(moving: name)
    let target = plan.target
    let action = "moved to node \(target)"
    try VolumeLocks.requireNoRun(using: plan.volumes, toBe: action, in: store.view)
    defer { context.activity.report(nil, of: id) }
    context.activity.report(nil, of: id)
    try await context.advance(id) {
      $0.step = .copying
      $0.attempts += 1
      $0.targetNode = target
      $0.volumes = plan.volumes.map(\.name)
    }
    var transport = MoveTransport(plan, of: id, context: context)
    try await transport.sendMost()
    let locked = try await context.lockVolumes(for: id, action: action, isNewAttempt: false) { view in
      let plan = try VolumeMovePlan(moving: try view.findVolume(name), to: try view.findNode(target), in: view)
      return plan.volumes + plan.shared
    }
    let volumes = locked.filter { $0.shared == nil }
    try await context.advance(id) {
      $0.step = .copying
      $0.copies = transport.locations(of: volumes)
    }
    let copied = try await transport.sendRest(of: volumes)
    try await context.update { transaction in
      try checkMove(of: name, with: locked, to: target, in: &transaction)
      try transaction.advance(id) { operation in
        operation.step = isLast ? .cleaningUp : .waiting
        operation.attempts = 0
        operation.copies = []
        operation.garbage += volumes.compactMap {
          $0.location(toTrash: $0.hasData, isExpendable: true, now: store.now())
        }
        operation.findings += volumes.map {
          Finding(.moved, ObjectName(.volume, $0.name), on: target, text: "volume \($0.name) is moved to \(target)")
        }
      }
      let graph = DataGraph(transaction.view)
      try StandbyGroups.stopFollowers(of: volumes, to: target, now: store.now(), in: &transaction)
      for volume in volumes {
        try VolumeLocks.switchToCopy(
          of: volume, on: target, hasData: copied.contains(volume.id), now: store.now(), in: &transaction)
      }
      if let shared = locked.first(where: { $0.shared != nil }) {
        let writers = WriterGroup(of: shared, graph: graph, in: transaction.view)
        try writers.move(to: target, now: store.now(), in: &transaction)
      }
      try Operations.removeGroups(ofMove: id, in: &transaction)
    }
  }

  /// Checks that the move is still valid. During a long copy, the target may have been drained, or a service that uses
  /// the volume may have been updated.
  /// - Throws: `conflict` when the move has to be planned again.
  private func checkMove(
    of name: String, with copied: [ClusterVolume], to target: NodeID, in transaction: inout StoreTransaction
  ) throws {
    var unlocked = StoreTransaction(base: transaction.view)
    try unlocked.unlockVolumes { $0.dataID.hasPrefix(id.rawValue) }
    let node = transaction.view.node(target)
    let plan = try? node.map {
      try VolumeMovePlan(moving: try unlocked.view.findVolume(name), to: $0, in: unlocked.view)
    }
    guard let node, let plan, Set((plan.volumes + plan.shared).map(\.id)).isSubset(of: copied.map(\.id)) else {
      throw WarrenError(.conflict, "volume \(name) can no longer be moved to node \(target) as planned")
    }
    try transaction.check(node)
  }

  /// Chooses the next volume to move, or drains the node if none is left.
  private func advanceDrain(deadline: Timestamp, in transaction: inout StoreTransaction) throws -> DrainStep {
    let view = transaction.view
    let operation = try view.findOperation(id.rawValue)
    var node = try view.findNode(NodeID(operation.subject))
    let kept = Set(operation.findings.filter { $0.kind == .kept }.map(\.object.name))
    let left = VolumeMoves.volumesToDrain(from: node.id, in: view).filter { !kept.contains($0.name) }
    // Wait while any of the node's volumes is locked, since it may have to move together with the next volume.
    if left.contains(where: { $0.transfer != nil }) { return .waitsForLock }
    if view.operation(copying: left.map(\.name), except: id) != nil { return .waitsForLock }
    if let name = left.map(\.name).min() { return .move(name) }
    let isReceiving = view.operations.contains {
      !$0.isFinished && $0.targetNode == node.id && [.stopping, .copying].contains($0.step)
    }
    if isReceiving { return .waitsForLock }
    try transaction.advance(id) { $0.step = .cleaningUp }
    node.availability = .drain
    node.drainDeadline = deadline
    node.drainedByAdministrator = true
    try transaction.put(node)
    try WriterGroup.moveAll(now: store.now(), in: &transaction)
    return .drained
  }
}

private enum DrainStep {
  case move(String)
  /// Another command is copying a volume from the node, or to it.
  case waitsForLock
  case drained
}

extension StoreView {
  fileprivate func findNode(_ id: NodeID) throws(WarrenError) -> ClusterNode {
    if let node = node(id) { return node }
    throw WarrenError(.failedPrecondition, "node \(id) has been removed; see: warren node list")
  }
}
