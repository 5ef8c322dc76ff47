/// The data that `backup restore` is to bring back, and its options.
package struct RestoreRequest: Hashable, Sendable {
  package enum Scope: UInt8, Sendable, CaseIterable {
    case volume = 1
    case stack
    /// Every volume and bind mount whose data is marked as lost (`ClusterVolume.hold`).
    case lost
  }

  /// The parameters of `stack rollback --with-data`. One transaction restores the data and redeploys version `to`.
  package struct Rollback: Hashable, Sendable {
    package var to: UInt64
    /// The number of the deploy that is being rolled back. It must still be the stack's current deploy.
    package var from: UInt64
    /// Who requested the rollback, in the format of `AuditRecord.caller`.
    package var caller = ""
    /// The services that the operation has stopped, and has to start again.
    package var stopped: [String] = []
    /// The volumes and paths that stay as they are, as the user named them.
    package var kept: [String] = []
    /// The volumes and paths that return although they would stay by default, as the user named them.
    package var replaced: [String] = []

    package init(from: UInt64, to: UInt64) {
      self.from = from
      self.to = to
    }
  }

  package var scope: Scope
  /// The name of the volume or the stack.
  package var name: String
  /// The name of the backup destination to restore from. If empty, all destinations are searched.
  package var destination = ""
  /// Snapshots after this time are ignored.
  package var at: Timestamp?
  /// If set, the restore creates a new volume with this name, and replaces nothing.
  package var newName = ""
  package var node: NodeID?
  /// Whether to restore only this volume. By default, all data that the volume's services write is restored with it.
  package var isAlone = false
  /// Whether a snapshot that restic has rewritten may be restored; see `BackupSnapshot.isRewritten`.
  package var acceptsRewritten = false
  /// Whether to restore the readable part of a damaged snapshot.
  package var isPartial = false
  /// The plan that the user confirmed: the target node for each snapshot id. If empty, the leader chooses.
  package var choices: [String: NodeID] = [:]
  package var rollback: Rollback?

  package init(_ scope: Scope, name: String = "") {
    self.scope = scope
    self.name = name
  }

  /// The subject for messages, such as `stack shop`.
  package var subject: String { scope == .lost ? "lost data" : "\(scope) \(newName.isEmpty ? name : newName)" }

  package func validate() throws(WarrenError) {
    let what = "the restore is not valid"
    if name.isEmpty != (scope == .lost) || name.utf8.count > 4096 {
      throw .invalid(what, "it needs one subject", "give a volume, --stack NAME or --lost")
    }
    if scope != .volume, isAlone || !newName.isEmpty {
      throw .invalid(what, "--as and --alone apply to one volume", "name a volume, or leave them out")
    }
    if scope != .stack, rollback != nil { throw .invalid(what, "a rollback is of a stack", "name a stack") }
    if !newName.isEmpty { try ClusterVolume.validate(name: newName) }
  }
}

extension BackupSnapshot {
  /// Whether the snapshot is complete, and not later than `limit`. A limit in whole seconds includes that entire
  /// second, because listings omit fractions, and passing a listed time to `--at` must find that snapshot.
  package func isUsable(at limit: Timestamp?) -> Bool {
    guard let limit else { return !isIncomplete }
    let isWholeSecond = limit.nanosecondsSinceEpoch.isMultiple(of: 1_000_000_000)
    return !isIncomplete && (time <= limit || isWholeSecond && time < limit + .seconds(1))
  }
}
