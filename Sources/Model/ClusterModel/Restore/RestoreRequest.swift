/// What `backup restore` is to bring back.
package struct RestoreRequest: Hashable, Sendable {
  package enum Scope: UInt8, Sendable, CaseIterable {
    case volume = 1
    case stack
    /// Every record with the hold `lost`.
    case lost
  }

  package var scope: Scope
  /// Of the volume or the stack.
  package var name: String
  /// The name of a destination; empty for all.
  package var destination = ""
  /// Later snapshots are ignored.
  package var at: Timestamp?
  /// Makes a new volume, and replaces nothing.
  package var newName = ""
  package var node: NodeID?
  /// Leaves out the other data that the volume's services write to.
  package var isAlone = false
  /// See `BackupSnapshot.isRewritten`.
  package var acceptsRewritten = false
  /// Takes what can be read of a damaged snapshot.
  package var isPartial = false
  /// The confirmed plan: the node for each snapshot's id. Empty lets the leader choose.
  package var choices: [String: NodeID] = [:]

  package init(_ scope: Scope, name: String = "") {
    self.scope = scope
    self.name = name
  }

  /// `stack shop`.
  package var subject: String { scope == .lost ? "lost data" : "\(scope) \(newName.isEmpty ? name : newName)" }

  package func validate() throws(WarrenError) {
    let what = "the restore is not valid"
    if name.isEmpty != (scope == .lost) || name.utf8.count > 4096 {
      throw .invalid(what, "it needs one subject", "give a volume, --stack NAME or --lost")
    }
    if scope != .volume, isAlone || !newName.isEmpty {
      throw .invalid(what, "--as and --alone apply to one volume", "name a volume, or leave them out")
    }
    if !newName.isEmpty { try ClusterVolume.validate(name: newName) }
  }
}

extension BackupSnapshot {
  /// Lists show whole seconds, and `--at` with a listed time must find that snapshot.
  package func isUsable(at limit: Timestamp?) -> Bool {
    guard let limit else { return !isIncomplete }
    let isWholeSecond = limit.nanosecondsSinceEpoch.isMultiple(of: 1_000_000_000)
    return !isIncomplete && (time <= limit || isWholeSecond && time < limit + .seconds(1))
  }
}
