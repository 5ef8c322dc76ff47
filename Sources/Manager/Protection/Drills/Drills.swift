package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration
import Stacks

package enum Drills {
  /// The sorted names of the deployed stacks whose data is backed up to the destination.
  static func stacks(at destination: BackupDestination, _ coverage: BackupCoverage, in view: StoreView) -> [String] {
    let deployed = Set(view.services.filter { !$0.deleting }.compactMap(\.spec.stack))
    let saved = coverage.covered(by: destination).filter { entry in
      !entry.item.isImplicit || view.backupRecord(entry.item.volume.id.rawValue, at: destination.id).succeededAt != nil
    }
    return deployed.intersection(saved.flatMap(\.stacks)).sorted()
  }

  /// - Parameters:
  ///   - stack: if empty, all stacks that have a backup are tested.
  ///   - destination: if empty, each stack is restored from the destination that has its newest backup.
  package static func start(
    stack: String, destination: String, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [OperationID] {
    let view = transaction.view
    let destinations = try view.findBackupDestinations(destination)
    let coverage = BackupCoverage(view)
    let named = stack.isEmpty ? nil : [try view.findStack(stack).name]
    let stacks = named ?? Set(destinations.flatMap { Self.stacks(at: $0, coverage, in: view) }).sorted()
    var ids: [OperationID] = []
    for stack in stacks {
      let saved = destinations.compactMap { destination in
        lastBackup(of: stack, at: destination, coverage, in: view).map { (time: $0, destination: destination) }
      }
      guard let newest = saved.max(by: { $0.time < $1.time })?.destination else {
        throw WarrenError(.failedPrecondition, "stack \(stack) has no backup of any data; see: warren backup list")
      }
      ids.append(try start(stack, at: newest, now: now, in: &transaction))
    }
    if !ids.isEmpty { return ids }
    throw WarrenError(.failedPrecondition, "no deployed stack has data that is backed up; see: warren backup list")
  }

  static func startDue(now: Timestamp, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    lazy var coverage = BackupCoverage(view)
    for destination in view.backupDestinations.sorted(on: \.name) {
      guard let timing = destination.drills.flatMap(BackupTiming.init) else { continue }
      for stack in stacks(at: destination, coverage, in: view) {
        var record = view.backupRecord(BackupRecord.drillPrefix + stack, at: destination.id)
        // A drill needs memory and disk space, so a failed one is not retried before its next scheduled time.
        record.failures = 0
        let since = max(record.meta.createdAt, destination.meta.updatedAt)
        guard record.meta.version != 0, timing.isDue(record, since: since, now: now),
          lastBackup(of: stack, at: destination, coverage, in: view) != nil,
          view.services(ofStack: stack).contains(where: \.isMeantToRun),
          transaction.view.unfinishedOperation(.drill, of: stack) == nil
        else { continue }
        _ = try start(stack, at: destination, now: now, in: &transaction)
      }
    }
  }

  /// Stores the result of a drill, in the transaction that finishes it.
  package static func end(_ operation: ClusterOperation, in transaction: inout StoreTransaction) throws {
    guard let drill = operation.drill, operation.state != .cancelled,
      let destination = transaction.view.backupDestinations.named(drill.destination)
    else { return }
    var record = transaction.view.backupRecord(BackupRecord.drillPrefix + operation.subject, at: destination.id)
    if let failure = operation.failure {
      record.fail(failure.message)
    } else {
      record.succeed(at: operation.meta.createdAt)
      record.isIncomplete = operation.hasUntestedData
    }
    try BackupRecords.report(record, in: &transaction)
  }

  /// - Returns: the operation that deletes the drill's copy, or nil if there is no copy.
  static func removeCopy(of id: OperationID, in transaction: inout StoreTransaction) throws -> OperationID? {
    let stack = Drill.stack(of: id)
    guard copies(in: transaction.view).contains(stack) else { return nil }
    return try StackOperations.startDeletion(of: stack, volumes: .delete, in: &transaction)
  }

  /// Removes stack copies that finished drills left behind, because a node was down or a cluster restore revived them.
  static func removeAbandonedCopies(in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let running = view.operations.filter(\.mayHaveDrillCopy).map { Drill.stack(of: $0.id) }
    for stack in copies(in: view).subtracting(running) {
      let nodes = view.volumes.filter { Drill.stack(labelled: $0.labels) == stack }.compactMap(\.nodeID)
      guard nodes.allSatisfy(view.isReady), OutdatedNodes.obstacle(toUsing: nodes, in: view) == nil else { continue }
      _ = try StackOperations.startDeletion(of: stack, volumes: .delete, in: &transaction)
    }
  }

  static func copies(in view: StoreView) -> Set<String> {
    let labels = view.services.map(\.spec.labels) + view.volumes.map(\.labels) + view.networks.map(\.labels)
    return Set(labels.compactMap(Drill.stack(labelled:)))
  }

  private static func lastBackup(
    of stack: String, at destination: BackupDestination, _ coverage: BackupCoverage, in view: StoreView
  ) -> Timestamp? {
    coverage.covered(by: destination).filter { $0.isIn(stack: stack) }
      .compactMap { view.backupRecord($0.item.volume.id.rawValue, at: destination.id).succeededAt }.max()
  }

  /// - Returns: the id of the new drill, or of the stack's drill that is already under way.
  private static func start(
    _ stack: String, at destination: BackupDestination, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> OperationID {
    if let running = transaction.view.unfinishedOperation(.drill, of: stack) { return running.id }
    var record = transaction.view.backupRecord(BackupRecord.drillPrefix + stack, at: destination.id)
    record.attemptedAt = now
    try transaction.put(record)
    let operation = ClusterOperation(id: .random(), .drill(Drill(destination: destination.name)), subject: stack)
    return try Operations.start(operation, in: &transaction)
  }
}

extension ClusterOperation {
  var mayHaveDrillCopy: Bool {
    !isFinished && (kind == .drill || update.map { $0.rehearses && $0.stage == .preparing } == true)
  }
}
