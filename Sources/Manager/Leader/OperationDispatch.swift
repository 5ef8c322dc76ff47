import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Protection
import Stacks

/// Dispatches each kind of operation to the feature that performs it.
struct OperationDispatch: OperationPerformer {
  let context: OperationContext
  let backups: RestoreSources
  var backupContext: BackupContext?
  let revokeLeases: @Sendable (StandbyGroup) async throws -> Void

  func perform(_ operation: ClusterOperation) async throws {
    let id = operation.id
    switch operation.work {
    case .moveVolume(let node, _): try await VolumeMover(context: context, id: id, requestedNode: node).moveVolume()
    case .drainNode(let grace, _): try await VolumeMover(context: context, id: id).drainNode(grace: grace)
    case .exportVolume: try await ExportStop.hold(operation, context)
    case .importVolume: try await VolumeImporter.perform(operation, context)
    case .deleteVolume: break
    case .undeleteVolume(let request, _): try await VolumeUndeleter.perform(request, as: id, context)
    case .deleteStack:
      await NodeTags(context).restore(beforeDeleting: operation.subject)
      try await StackOperations.run(id, context)
    case .pruneStack: try await StackOperations.run(id, context)
    case .restoreBackup(let request, _, _):
      try await BackupRestorer(context: context, id: id, request: request, sources: backups).run()
    case .failOver(let request, _):
      try await FailoverRunner(context: context, id: id, request: request, revoke: revokeLeases).run()
    case .updateStack:
      try await UpdateRunner(context: context, id: id, stack: operation.subject).run(backups: backupContext)
    case .drill(let drill, _):
      try await DrillRunner(context: context, id: id).run(drill, of: operation.subject, sources: backups)
    }
  }

  func cleanUp(after id: OperationID) async throws {
    if [.drill, .updateStack].contains(context.store.view.operation(id)?.kind) {
      try await DrillCopy(context: context, id: id).remove()
    }
    try await context.settlePaths(of: id)
    try await context.collectGarbage(of: id)
  }

  func release(_ operation: inout ClusterOperation, in transaction: inout StoreTransaction) throws {
    try FailoverRunner.withdrawPromotion(of: &operation, in: &transaction)
    try StackOperations.endDeletion(operation, in: &transaction)
    try DataRollback.startStack(after: &operation, now: context.store.now(), in: &transaction)
    try Drills.end(operation, in: &transaction)
    try StackUpdates.end(operation, now: context.store.now(), in: &transaction)
  }
}
