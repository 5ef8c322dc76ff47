import ClusterModel
import ClusterStore
import ManagerCore

/// Tells the user how to recover data that the containers of a failed update may have changed.
struct DataAdvice {
  private let update: StackUpdate
  private let stack: String
  private let view: StoreView

  init(after update: StackUpdate, ofStack stack: String, in view: StoreView) {
    self.update = update
    self.stack = stack
    self.view = view
  }

  /// The advice to append to the error; empty if the stack writes no data.
  var text: String {
    let plan = CheckpointPlan(ofStack: stack, in: view)
    if plan.records.isEmpty, plan.uncovered.isEmpty { return "" }
    return "; the new containers may have changed the data" + (wayToCheckpoint ?? wayToBackup(of: plan.records))
  }

  private var wayToCheckpoint: String? {
    guard let own = view.checkpoint(ofDeploy: update.previousDeploy, ofStack: stack) else { return nil }
    // If an earlier update also failed, point to its checkpoint too: this one includes any damage that update did.
    let first = earlierFailures.map(\.previousDeploy).filter { deploy in
      view.checkpoint(ofDeploy: deploy, ofStack: stack).map { own.takenAt - $0.takenAt < VolumeCopy.trashPeriod }
        == true
    }.min()
    let note = first.map { ", and so may an earlier failed update, whose copy is --to \($0)" } ?? ""
    return "\(note); to return to the data from before them, and lose all later writes, run: "
      + DataCheckpoint.command(forStack: stack, deploy: update.previousDeploy)
  }

  private func wayToBackup(of written: [ClusterVolume]) -> String {
    guard let time = update.backupTime, let destination = view.backupDestinations.named(update.backupDestination) else {
      return ", and this update kept no copy and made no backup"
    }
    // Advise a restore only if it covers all data. Restoring uploaded files without their database would do harm.
    let saved = BackupCoverage(view).covered(by: destination).map(\.item)
      .filter { $0.policy.method != .command && !$0.isOptional }
    let missing = written.filter { record in !saved.contains { $0.volume.id == record.id || record.isInside($0.volume) }
    }
    guard missing.isEmpty else {
      return ", and the backup of \(time.inWholeSeconds) cannot replace \(missing.map(\.backupName).abridgedList); "
        + "see: warren backup snapshots"
    }
    let first = earlierFailures.compactMap(\.backupTime).filter { time - $0 < StackUpdate.backupHold }.min()
    let note = first.map { ", and so may an earlier failed update, whose backup is --at \($0.inWholeSeconds)" } ?? ""
    // A restore starts the services again, so the earlier version has to be deployed first.
    let deploy = update.stage == .rollingBack ? "" : "deploy the earlier version first, and then "
    return "\(note); to return to the backup from before them, and lose all later writes, \(deploy)run: "
      + "warren backup restore --stack \(stack) --destination \(destination.name) --at \(time.inWholeSeconds)"
  }

  private var earlierFailures: [StackUpdate] {
    view.operations.filter { $0.subject == stack && $0.isFinished }.compactMap(\.unprovenUpdate)
  }
}
