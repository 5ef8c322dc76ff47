package import ClusterModel
package import ClusterStore

/// The transactions that all kinds of operations share.
package enum Operations {
  /// How many finished operations are kept, so that a client that was disconnected can read their results.
  static let mostFinished = 50

  @discardableResult
  package static func start(
    _ operation: ClusterOperation, in transaction: inout StoreTransaction
  ) throws -> OperationID {
    // The limit applies separately to `isAwaited` operations, so that pruning many volumes does not evict a failover's
    // result. Updates are counted separately too, since a failed update's record keeps its backup from being pruned.
    let isOfUpdate = operation.kind == .updateStack
    let finished = transaction.view.operations.filter { $0.isFinished && $0.isAwaited == operation.isAwaited }
      .filter { ($0.kind == .updateStack) == isOfUpdate }.sorted { $0.meta.version > $1.meta.version }
    // Keep the first restore of lost data, because later restores read the point in time that it restored to.
    let firstRestore = transaction.view.firstRestoreOfLostData?.id
    // Keep each group's last cancelled promotion, because only that record keeps it from starting again.
    let cancelled = finished.filter { $0.isPromotion && $0.state == .cancelled }.distinct(by: \.failover?.group)
    let kept = [firstRestore] + cancelled.prefix(mostFinished).map(\.id)
    for old in finished.dropFirst(mostFinished) where !kept.contains(old.id) { try transaction.remove(old) }
    try transaction.put(operation)
    return operation.id
  }

  /// Throws if an operation is copying one of these volumes. Checking the volumes' locks is not enough, because a move
  /// or switchover locks them only late in the copy.
  package static func requireNone(copying names: [String], in view: StoreView) throws(WarrenError) {
    if let other = view.operation(copying: names) { throw other.busyError }
  }

  /// Requests the operation's cancellation. Does nothing once the operation has committed its effect.
  package static func cancel(_ operation: ClusterOperation, in transaction: inout StoreTransaction) throws {
    guard operation.state == .running, operation.step != .cleaningUp else { return }
    if operation.kind == .deleteStack {
      throw WarrenError(
        .failedPrecondition,
        "the \(operation.title) cannot be cancelled, because its services are stopping; deploy it again afterwards")
    }
    if let update = operation.update, update.stage != .preparing {
      throw WarrenError(
        .failedPrecondition,
        "the \(operation.title) cannot be cancelled, because it has deployed; wait for it, "
          + "or run 'warren stack rollback \(operation.subject) --to \(update.previousDeploy)'")
    }
    // Do not cancel a failover that is already promoting the standby. The standby copy may have become the volume's
    // data, in which case the service can run again only if the promotion finishes.
    if operation.failoverStage == .promoting, transaction.view.isReady(operation.targetNode) { return }
    var operation = operation
    operation.state = .cancelling
    try transaction.put(operation)
  }

  /// Undoes the copy that is under way, if any: unlocks its volumes, and marks the directories that it has written as
  /// garbage.
  package static func abandonAttempt(of id: OperationID, in transaction: inout StoreTransaction) throws {
    try transaction.unlockVolumes { $0.dataID.hasPrefix(id.rawValue) }
    try removeGroups(ofMove: id, in: &transaction)
    guard var operation = transaction.view.operation(id), !operation.isPromotion else { return }
    operation.garbage += operation.copies
    operation.copies = []
    if operation.step != .cleaningUp { operation.step = .waiting }
    try transaction.put(operation)
  }

  /// Removes a move's temporary standby groups, which makes the nodes delete what is left of the copy.
  package static func removeGroups(ofMove id: OperationID, in transaction: inout StoreTransaction) throws {
    for group in transaction.view.standbyGroups where group.move == id { try transaction.remove(group) }
  }

  /// - Parameters:
  ///   - error: the error that ended the operation early, if any.
  ///   - release: releases what the operation holds in the store.
  /// - Returns: false if the operation has been given more work meanwhile.
  static func finish(
    _ id: OperationID, error: WarrenError?, in transaction: inout StoreTransaction,
    release: (inout ClusterOperation, inout StoreTransaction) throws -> Void
  ) throws -> Bool {
    guard var operation = transaction.view.operation(id), !operation.isFinished else { return true }
    let isCommitted = operation.step == .cleaningUp
    if !isCommitted, operation.state == .cancelling {
      operation.state = .cancelled
    } else {
      if !isCommitted, error == nil { return false }
      if !isCommitted { operation.failure = error.map(ClusterOperation.Failure.init) }
      operation.state = operation.failure == nil ? .succeeded : .failed
    }
    try release(&operation, &transaction)
    try transaction.put(operation)
    return true
  }
}

extension ClusterOperation {
  package var busyError: WarrenError {
    WarrenError(
      .failedPrecondition,
      "the \(title) is under way; nothing was changed; wait for it, or stop it with 'warren operation cancel \(id)'")
  }
}

extension StoreTransaction {
  /// Updates an operation in the same transaction as its effect, so that a cancellation cannot come between the two.
  package mutating func advance(_ id: OperationID, _ change: (inout ClusterOperation) -> Void) throws {
    guard var operation = view.operation(id), operation.state == .running else { throw CancellationError() }
    change(&operation)
    try put(operation)
  }

  package mutating func unlockVolumes(where isOver: (ClusterVolume.Transfer) -> Bool) throws {
    for var volume in view.volumes where volume.transfer.map(isOver) == true {
      volume.transfer = nil
      try put(volume)
    }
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

  package func operation(copying names: [String], except own: OperationID? = nil) -> ClusterOperation? {
    operations.first {
      [.moveVolume, .drainNode, .failOver].contains($0.kind) && [.stopping, .copying].contains($0.step)
        && !$0.isFinished && $0.id != own && $0.volumes.contains(where: names.contains)
    }
  }

  /// The restore operation that `cluster restore --from` started.
  package var firstRestoreOfLostData: ClusterOperation? {
    operations.first { $0.restore?.scope == .lost && $0.meta.createdAt == cluster?.restoration?.at }
  }
}
