import ClusterModel
import ClusterStore
import Protection

/// Reports scheduled work of the leader that neither happens nor fails, and so raises no other condition.
enum OverdueConditions {
  /// How long work may be late. Reading or pruning a large repository over a slow line can take a day.
  private static let grace = Duration.seconds(3 * 86_400)

  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    let upkeep = view.backupDestinations.flatMap { destination in
      BackupUpkeep.waiting(at: destination, in: view).filter { inputs.now - $0.dueAt > grace }.map { work in
        let isCheck = work.subject == BackupRecord.check
        return Condition(
          "backup-\(work.subject)-overdue", .warning, ConditionSubject("backup", destination.name), since: work.dueAt,
          summary: "the scheduled \(work.subject) of backup \(destination.name) has not happened",
          nextStep: isCheck
            ? "warren backup check \(destination.name) --read-data" : "warren backup prune \(destination.name)")
      }
    }
    // A schedule starts nothing while its last drill or update is unfinished.
    let stalled = view.operations.filter {
      [.drill, .updateStack].contains($0.kind) && !$0.isFinished && inputs.now - $0.meta.createdAt > grace
    }
    return upkeep
      + stalled.map { operation in
        Condition(
          "operation-overdue", .warning, .stack(operation.subject), incident: operation.id.rawValue,
          since: operation.meta.createdAt, summary: "the \(operation.title) has not ended, and delays the next one",
          nextStep: "warren operation inspect \(operation.id)")
      }
  }
}
