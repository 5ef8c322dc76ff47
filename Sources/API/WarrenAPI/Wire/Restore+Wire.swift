package import ClusterModel
package import WarrenProto

extension RestoreRequest {
  package init(wire: Warren_V1_Restore) throws(WarrenError) {
    self.init(try Scope(wire: wire.scope, field: "Restore.scope"), name: wire.name)
    destination = wire.destination
    if wire.hasAt { at = Timestamp(wire: wire.at) }
    newName = wire.newName
    node = NodeID(wire: wire.nodeID)
    isAlone = wire.alone
    acceptsRewritten = wire.acceptRewritten
    isPartial = wire.partial
    choices = wire.choices.mapValues { NodeID($0) }
    if wire.hasRollback { rollback = Rollback(wire: wire.rollback) }
  }

  package var wire: Warren_V1_Restore {
    .with {
      $0.scope = Warren_V1_RestoreScope(scope)
      $0.name = name
      $0.destination = destination
      if let at { $0.at = at.wire }
      $0.newName = newName
      $0.nodeID = node?.rawValue ?? ""
      $0.alone = isAlone
      $0.acceptRewritten = acceptsRewritten
      $0.partial = isPartial
      $0.choices = choices.mapValues(\.rawValue)
      if let rollback { $0.rollback = rollback.wire }
    }
  }
}

extension RestoreRequest.Rollback {
  package init(wire: Warren_V1_StackRollback) {
    self.init(from: wire.from, to: wire.to)
    caller = wire.caller
    stopped = wire.stopped
    kept = wire.keep
    replaced = wire.replace
  }

  package var wire: Warren_V1_StackRollback {
    .with {
      $0.from = from
      $0.to = to
      $0.caller = caller
      $0.stopped = stopped
      $0.keep = kept
      $0.replace = replaced
    }
  }
}

extension SnapshotFetch {
  package init(wire: Warren_V1_SnapshotFetch) {
    var snapshot = BackupSnapshot(name: wire.volume.name, kind: .copy, cluster: "", time: .epoch)
    snapshot.id = wire.snapshotID
    snapshot.top = wire.top
    let source: Source = wire.isInTrash ? .trash(wire.snapshotID) : .backup(snapshot, BackupAccess(wire: wire.access))
    self.init(source, into: VolumeCopy(wire: wire.volume))
    fileName = wire.fileName
    requiresEmptyPath = wire.requiresEmptyPath
    isScratch = wire.isScratch
    isPartial = wire.isPartial
  }

  /// The message that asks a node to download a backup snapshot. It includes only the snapshot's `id` and `top` fields.
  package var wire: Warren_V1_SnapshotFetch {
    .with {
      switch source {
      case .backup(_, let access): $0.access = access.wire
      case .trash: $0.isInTrash = true
      }
      $0.snapshotID = source.id
      $0.top = source.top
      $0.volume = volume.wire
      $0.fileName = fileName
      $0.requiresEmptyPath = requiresEmptyPath
      $0.isScratch = isScratch
      $0.isPartial = isPartial
    }
  }
}

extension PathSwitchStep {
  package init(wire: Warren_V1_PathSwitch.Step) throws(WarrenError) {
    try self.init(wire: wire, field: "PathSwitch.step")
  }

  package var wire: Warren_V1_PathSwitch.Step { Warren_V1_PathSwitch.Step(self) }
}
