package import ClusterModel
package import WarrenProto

extension ClusterOperation {
  package init(wire: Warren_V1_Operation) throws(WarrenError) {
    self.init(id: OperationID(wire.id), try Work(wire: wire), subject: wire.subject)
    meta = Meta(wire: wire.meta)
    state = try State(wire: wire.state, field: "Operation.state")
    findings = try wire.findings.map(Finding.init(wire:))
    if !wire.errorCode.isEmpty {
      failure = Failure(WarrenError(WarrenError.Code(rawValue: wire.errorCode) ?? .internalError, wire.error))
    }
    targetNode = NodeID(wire: wire.targetNodeID)
    volumes = wire.volumes
    attempts = Int(wire.attempts)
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
      $0.targetNodeID = targetNode?.rawValue ?? ""
      $0.volumes = volumes
      $0.attempts = UInt32(clamping: attempts)
      work.write(to: &$0)
      $0.copies = copies.map(\.wire)
      $0.garbage = garbage.map(\.wire)
      $0.restore(unknown)
    }
  }
}

extension ClusterOperation.Work {
  fileprivate init(wire: Warren_V1_Operation) throws(WarrenError) {
    func stage<Stage: RawRepresentable<UInt8>>() throws(WarrenError) -> Stage {
      try Stage(wire: wire.step, field: "Operation.step")
    }
    let services = wire.serviceIds.map { ServiceID($0) }
    switch try ClusterOperation.Kind(wire: wire.kind, field: "Operation.kind") {
    case .moveVolume:
      self = .moveVolume(to: NodeID(wire: wire.requestedNodeID), try stage())
    case .drainNode: self = .drainNode(grace: Duration(wire: wire.drainGrace), try stage())
    case .exportVolume: self = .exportVolume(try stage())
    case .deleteStack:
      let disposal: ClusterVolume.Disposal = wire.skipsTrash ? .delete : .trash
      self = .deleteStack(services: services, volumes: wire.deletesVolumes ? disposal : nil, try stage())
    case .pruneStack:
      self = try .pruneStack(services: services, resources: wire.pruned.map(ObjectName.init(wire:)), stage())
    case .restoreBackup:
      let paths = ClusterOperation.RestoredPaths(
        staged: wire.stagedPaths.map(DataLocation.init), switched: wire.switchedPaths.map(DataLocation.init))
      self = try .restoreBackup(RestoreRequest(wire: wire.restore), paths, stage())
    case .failOver:
      let request = FailoverRequest(wire: wire.failover)
      self = .failOver(request, ClusterOperation.FailoverStage(try stage(), of: request))
    case .importVolume: self = .importVolume(try stage())
    case .deleteVolume: self = .deleteVolume
    case .undeleteVolume:
      let stored = wire.undelete
      var request = UndeleteRequest(
        VolumeCopy(wire: stored.trashed), on: NodeID(stored.nodeID), newName: stored.newName, replaces: stored.replace)
      request.replacesEmpty = stored.replacesEmpty
      self = .undeleteVolume(request, try stage())
    case .updateStack: self = try .updateStack(StackUpdate(wire: wire.update), stage())
    case .drill:
      var drill = Drill(destination: wire.drill.destination)
      if wire.drill.hasRestoreTime { drill.restoreTime = Duration(wire: wire.drill.restoreTime) }
      if wire.drill.hasStartTime { drill.startTime = Duration(wire: wire.drill.startTime) }
      self = .drill(drill, try stage())
    }
  }

  fileprivate func write(to wire: inout Warren_V1_Operation) {
    switch self {
    case .moveVolume(let node, _): wire.requestedNodeID = node?.rawValue ?? ""
    case .drainNode(let grace, _): if grace != .zero { wire.drainGrace = grace.wire }
    case .exportVolume, .importVolume, .deleteVolume: break
    case .deleteStack(let services, let volumes, _):
      wire.serviceIds = services.map(\.rawValue)
      wire.deletesVolumes = volumes != nil
      wire.skipsTrash = volumes == .delete
    case .pruneStack(let services, let resources, _):
      wire.serviceIds = services.map(\.rawValue)
      wire.pruned = resources.map(\.wire)
    case .restoreBackup(let request, let paths, _):
      wire.restore = request.wire
      wire.stagedPaths = paths.staged.map(\.wire)
      wire.switchedPaths = paths.switched.map(\.wire)
    case .failOver(let request, _): wire.failover = request.wire
    case .undeleteVolume(let request, _):
      wire.undelete.nodeID = request.node.rawValue
      wire.undelete.trashed = request.copy.wire
      wire.undelete.newName = request.newName ?? ""
      wire.undelete.replace = request.replaces
      wire.undelete.replacesEmpty = request.replacesEmpty
    case .updateStack(let update, _): wire.update = update.wire
    case .drill(let drill, _):
      wire.drill.destination = drill.destination
      if let time = drill.restoreTime { wire.drill.restoreTime = time.wire }
      if let time = drill.startTime { wire.drill.startTime = time.wire }
    }
  }
}

extension FailoverRequest {
  package init(wire: Warren_V1_Failover) {
    self.init(group: wire.groupID, epoch: wire.epoch)
    if wire.hasDataTime { dataTime = Timestamp(wire: wire.dataTime) }
    isLossless = wire.lossless
    if wire.hasLastSeenAt { lastSeenAt = Timestamp(wire: wire.lastSeenAt) }
    isAutomatic = wire.automatic
    emptyVolumes = wire.emptyVolumes
  }

  package var wire: Warren_V1_Failover {
    .with {
      $0.groupID = group
      $0.epoch = epoch
      if let dataTime { $0.dataTime = dataTime.wire }
      $0.lossless = isLossless
      if let lastSeenAt { $0.lastSeenAt = lastSeenAt.wire }
      $0.automatic = isAutomatic
      $0.emptyVolumes = emptyVolumes
    }
  }
}

extension DataLocation {
  init(wire: Warren_V1_DataLocation) {
    self.init(node: NodeID(wire.nodeID), dataID: wire.dataID, volume: wire.volume)
    if wire.hasTrashed { trashed = VolumeCopy(wire: wire.trashed) }
  }

  var wire: Warren_V1_DataLocation {
    .with {
      $0.nodeID = node.rawValue
      $0.dataID = dataID
      $0.volume = volume
      if let trashed { $0.trashed = trashed.wire }
    }
  }
}
