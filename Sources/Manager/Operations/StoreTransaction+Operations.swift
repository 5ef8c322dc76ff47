package import ClusterModel
package import ClusterStore

/// Starts and cancels operations. Starting one that is under way returns that one.
extension StoreTransaction {
  /// Finished operations stay, so that a client that was away can read their result.
  static let mostFinishedOperations = 50

  package mutating func startDeletion(
    ofStack name: String, withVolumes: Bool, skipsTrash: Bool = false
  ) throws -> OperationID {
    try FeatureLevel.operations.require(ofManagersAmong: view.nodes)
    if var running = view.unfinishedOperation(.deleteStack, of: name) {
      if withVolumes, !running.deletesVolumes {
        running.deletesVolumes = true
        running.skipsTrash = skipsTrash
        // It may have passed the volumes already.
        running.findings.removeAll { $0.object.kind == .volume }
        running.step = .waiting
        try put(running)
      }
      return running.id
    }
    try syncStack(name)
    var stack = try view.findStack(name)
    if name == IngressProxy.stack { try setIngress(nil) }
    stack.deleting = true
    try put(stack)
    var operation = ClusterOperation(id: .random(), kind: .deleteStack, subject: name)
    operation.deletesVolumes = withVolumes
    operation.skipsTrash = skipsTrash
    return try start(operation)
  }

  /// - Parameter node: nil lets the leader choose.
  /// - Throws: `failedPrecondition` when the move cannot succeed. Nothing has been stopped then.
  package mutating func startMove(of volume: ClusterVolume, to node: ClusterNode?) throws -> OperationID {
    try FeatureLevel.operations.require(ofManagersAmong: view.nodes)
    let running = view.operations.first {
      $0.kind == .moveVolume && !$0.isFinished && ($0.subject == volume.name || $0.volumes.contains(volume.name))
    }
    if let running, let target = running.targetNode {
      if node == nil || node?.id == target { return running.id }
      throw WarrenError(
        .failedPrecondition,
        "volume \(volume.name) is being moved to node \(target); nothing was changed; "
          + "wait for that, or stop it with 'warren operation cancel \(running.id)'")
    }
    let plan = try VolumeMovePlan(moving: volume, to: node, in: view)
    if !plan.volumes.isEmpty, let source = volume.nodeID, view.node(source)?.state != .ready {
      throw WarrenError.unreachable(source, neededBy: volume.name)
    }
    try requireNoOperation(copying: plan.volumes.map(\.name))
    var operation = ClusterOperation(id: .random(), kind: .moveVolume, subject: volume.name)
    operation.requestedNode = node?.id
    operation.targetNode = plan.target
    operation.volumes = plan.volumes.map(\.name)
    if plan.volumes.isEmpty { operation.state = .succeeded }
    return try start(operation)
  }

  package mutating func startDrain(of node: ClusterNode, grace: Duration) throws -> OperationID {
    if let running = view.unfinishedOperation(.drainNode, of: node.id.rawValue) { return running.id }
    var operation = ClusterOperation(id: .random(), kind: .drainNode, subject: node.id.rawValue)
    operation.drainGrace = grace
    return try start(operation)
  }

  mutating func startExport(of volume: ClusterVolume) throws -> OperationID {
    if let running = view.unfinishedOperation(.exportVolume, of: volume.name) { return running.id }
    try volume.requireUnlocked()
    return try start(ClusterOperation(id: .random(), kind: .exportVolume, subject: volume.name))
  }

  @discardableResult
  mutating func start(_ operation: ClusterOperation) throws -> OperationID {
    let finished = view.operations.filter(\.isFinished).sorted { $0.meta.version > $1.meta.version }
    // Later restores of lost data read its time limit.
    let kept = view.firstRestoreOfLostData?.id
    for old in finished.dropFirst(Self.mostFinishedOperations) where old.id != kept { try remove(old) }
    try put(operation)
    return operation.id
  }

  /// Does nothing once the operation has committed its effect.
  package mutating func cancel(_ operation: ClusterOperation) throws {
    guard operation.state == .running, operation.step != .cleaningUp else { return }
    if operation.kind == .deleteStack {
      throw WarrenError(
        .failedPrecondition,
        "the \(operation.title) cannot be cancelled, because its services are stopping; deploy it again afterwards")
    }
    // The replica may be used up, so only the switch leads to a running service.
    if operation.isPromotion, !operation.copies.isEmpty, view.isReady(operation.targetNode) { return }
    var operation = operation
    operation.state = .cancelling
    try put(operation)
  }

  /// Changes an operation together with what it does, so that a cancellation is either before both or after both.
  mutating func advance(_ id: OperationID, _ change: (inout ClusterOperation) -> Void) throws {
    guard var operation = view.operation(id), operation.state == .running else { throw CancellationError() }
    change(&operation)
    try put(operation)
  }

  /// Undoes the copy that is under way, if any: its volumes are unlocked, and what it has written is given up.
  mutating func abandonAttempt(of id: OperationID) throws {
    try unlockVolumes { $0.dataID.hasPrefix(id.rawValue) }
    try removeGroups(ofMove: id)
    guard var operation = view.operation(id), !operation.isPromotion else { return }
    operation.garbage += operation.copies
    operation.copies = []
    if operation.step != .cleaningUp { operation.step = .waiting }
    try put(operation)
  }

  /// - Parameter error: what ended it early.
  /// - Returns: false when it has been given more to do meanwhile.
  mutating func finish(_ id: OperationID, error: WarrenError?) throws -> Bool {
    guard var operation = view.operation(id), !operation.isFinished else { return true }
    let isCommitted = operation.step == .cleaningUp
    if !isCommitted, operation.state == .cancelling {
      operation.state = .cancelled
    } else {
      if !isCommitted, error == nil { return false }
      if !isCommitted { operation.failure = error.map(ClusterOperation.Failure.init) }
      operation.state = operation.failure == nil ? .succeeded : .failed
    }
    try withdrawPromotion(of: &operation)
    try put(operation)
    if operation.kind == .deleteStack, var stack = view.stack(operation.subject) {
      stack.deleting = false
      try put(stack)
      try syncStack(stack.name)
    }
    return true
  }
}

extension StoreView {
  package func findOperation(_ id: String) throws(WarrenError) -> ClusterOperation {
    if let operation = operation(OperationID(id)) { return operation }
    throw WarrenError(.notFound, "operation \(id.quoted) does not exist; see: warren operation list")
  }

  package func unfinishedOperation(_ kind: ClusterOperation.Kind, of subject: String) -> ClusterOperation? {
    operations.first { $0.kind == kind && $0.subject == subject && !$0.isFinished }
  }
}
