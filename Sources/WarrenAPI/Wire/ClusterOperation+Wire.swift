package import ClusterModel
package import WarrenProto

extension ClusterOperation {
  package init(wire: Warren_V1_Operation) throws(WarrenError) {
    let kind = try Kind(wire: wire.kind, default: nil, field: "Operation.kind")
    self.init(id: OperationID(wire.id), kind: kind, subject: wire.subject)
    meta = Meta(wire: wire.meta)
    state = try State(wire: wire.state, default: nil, field: "Operation.state")
    step = try Step(wire: wire.step, default: nil, field: "Operation.step")
    findings = try wire.findings.map(Finding.init(wire:))
    if !wire.errorCode.isEmpty {
      failure = Failure(WarrenError(WarrenError.Code(rawValue: wire.errorCode) ?? .internalError, wire.error))
    }
    requestedNode = wire.requestedNodeID.isEmpty ? nil : NodeID(wire.requestedNodeID)
    targetNode = wire.targetNodeID.isEmpty ? nil : NodeID(wire.targetNodeID)
    volumes = wire.volumes
    attempts = Int(wire.attempts)
    drainGrace = Duration(wire: wire.drainGrace)
    services = wire.serviceIds.map { ServiceID($0) }
    pruned = try wire.pruned.map(ObjectName.init(wire:))
    deletesVolumes = wire.deletesVolumes
    skipsTrash = wire.skipsTrash
    if wire.hasRestore { restore = try RestoreRequest(wire: wire.restore) }
    if wire.hasFailover { failover = FailoverRequest(wire: wire.failover) }
    stagedPaths = wire.stagedPaths.map(DataLocation.init(wire:))
    switchedPaths = wire.switchedPaths.map(DataLocation.init(wire:))
    copies = wire.copies.map(DataLocation.init(wire:))
    garbage = wire.garbage.map(DataLocation.init(wire:))
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Operation {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.kind = Warren_V1_OperationKind(kind)
      $0.subject = subject
      $0.state = Warren_V1_OperationState(state)
      $0.step = Warren_V1_OperationStep(step)
      $0.findings = findings.map(\.wire)
      $0.errorCode = failure?.code.rawValue ?? ""
      $0.error = failure?.message ?? ""
      $0.requestedNodeID = requestedNode?.rawValue ?? ""
      $0.targetNodeID = targetNode?.rawValue ?? ""
      $0.volumes = volumes
      $0.attempts = UInt32(clamping: attempts)
      if drainGrace != .zero { $0.drainGrace = drainGrace.wire }
      $0.serviceIds = services.map(\.rawValue)
      $0.pruned = pruned.map(\.wire)
      $0.deletesVolumes = deletesVolumes
      $0.skipsTrash = skipsTrash
      if let restore { $0.restore = restore.wire }
      if let failover { $0.failover = failover.wire }
      $0.stagedPaths = stagedPaths.map(\.wire)
      $0.switchedPaths = switchedPaths.map(\.wire)
      $0.copies = copies.map(\.wire)
      $0.garbage = garbage.map(\.wire)
      $0.restore(unknown)
    }
  }
}

extension FailoverRequest {
  package init(wire: Warren_V1_Failover) {
    self.init(group: wire.groupID, epoch: wire.epoch)
    if wire.hasDataTime { dataTime = Timestamp(wire: wire.dataTime) }
    isAutomatic = wire.automatic
    emptyVolumes = wire.emptyVolumes
  }

  package var wire: Warren_V1_Failover {
    .with {
      $0.groupID = group
      $0.epoch = epoch
      if let dataTime { $0.dataTime = dataTime.wire }
      $0.automatic = isAutomatic
      $0.emptyVolumes = emptyVolumes
    }
  }
}

extension DataLocation {
  fileprivate init(wire: Warren_V1_DataLocation) {
    self.init(node: NodeID(wire.nodeID), dataID: wire.dataID, volume: wire.volume)
    if wire.hasTrashed { trashed = VolumeCopy(wire: wire.trashed) }
  }

  fileprivate var wire: Warren_V1_DataLocation {
    .with {
      $0.nodeID = node.rawValue
      $0.dataID = dataID
      $0.volume = volume
      if let trashed { $0.trashed = trashed.wire }
    }
  }
}
