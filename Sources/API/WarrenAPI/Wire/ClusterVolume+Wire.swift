package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension ClusterVolume {
  package init(wire: Warren_V1_Volume) throws(WarrenError) {
    self.init(id: Identifier(wire.id), name: wire.name, driver: wire.driver)
    (meta, labels, options) = (Meta(wire: wire.meta), wire.labels, VolumeOptions(wire.options))
    nodeID = NodeID(wire: wire.nodeID)
    dataID = wire.dataID
    hasData = wire.hasData_p
    bindings = wire.bindings
    if wire.hasOwner { owner = Owner(wire: wire.owner) }
    if wire.hasTransfer {
      transfer = Transfer(action: wire.transfer.action, dataID: wire.transfer.dataID, term: wire.transfer.term)
    }
    if wire.hold != .unspecified { hold = try Hold(wire: wire.hold, field: "Volume.hold") }
    lastUsers = wire.lastUsers.map(User.init(wire:))
    if wire.hasKeys { keys = .init(wire: wire.keys) }
    if wire.hasUsedAt { usedAt = Timestamp(wire: wire.usedAt) }
    path = wire.path
    if wire.hasOrigin { origin = Origin(wire: wire.origin) }
    if wire.hasBackup { backup = try BackupPolicy(wire: wire.backup) }
    if wire.hasInheritedBackup { inheritedBackup = try BackupPolicy(wire: wire.inheritedBackup) }
    if wire.hasStandby { standby = try StandbyPolicy(wire: wire.standby) }
    if wire.hasDeclaredStandby { declaredStandby = try StandbyPolicy(wire: wire.declaredStandby) }
    if wire.hasShared { shared = SharedStorage(wire: wire.shared) }
    if wire.hasSuperseded { superseded = Superseded(wire: wire.superseded) }
    if wire.hasEpochStart { epochStart = Timestamp(wire: wire.epochStart) }
    if wire.disposal != .unspecified {
      disposal = try Disposal(wire: wire.disposal, field: "Volume.disposal")
    }
    options.sealed = Array(wire.sealedOptions)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Volume {
    var message = Warren_V1_Volume()
    (message.id, message.meta, message.name, message.labels) = (id.rawValue, meta.wire, name, labels)
    (message.driver, message.options, message.nodeID) = (driver, options.values, nodeID?.rawValue ?? "")
    (message.dataID, message.hasData_p, message.bindings) = (dataID, hasData, bindings)
    if let owner { message.owner = owner.wire }
    if let transfer {
      message.transfer = .with {
        $0.action = transfer.action
        $0.dataID = transfer.dataID
        $0.term = transfer.term
      }
    }
    if let hold { message.hold = Warren_V1_VolumeHold(hold) }
    message.lastUsers = lastUsers.map(\.wire)
    if let keys { message.keys = keys.wire }
    if let usedAt { message.usedAt = usedAt.wire }
    message.path = path
    if let backup { message.backup = backup.wire }
    if let inheritedBackup { message.inheritedBackup = inheritedBackup.wire }
    if let epochStart { message.epochStart = epochStart.wire }
    if let standby { message.standby = standby.wire }
    if let declaredStandby { message.declaredStandby = declaredStandby.wire }
    if let shared { message.shared = shared.wire }
    if let superseded { message.superseded = superseded.wire }
    if let origin { message.origin = origin.wire }
    if let disposal { message.disposal = Warren_V1_Disposal(disposal) }
    message.sealedOptions = Data(options.sealed)
    message.restore(unknown)
    return message
  }
}

extension ClusterVolume.Owner {
  fileprivate init(wire: Warren_V1_VolumeOwner) {
    self.init(
      serviceID: ServiceID(wire.serviceID), serviceName: wire.serviceName, slot: Int(wire.slot), target: wire.target)
    isSuperseded = wire.superseded
    isRenewed = wire.renewed
  }

  fileprivate var wire: Warren_V1_VolumeOwner {
    .with {
      $0.serviceID = serviceID.rawValue
      $0.serviceName = serviceName
      $0.slot = UInt32(clamping: slot)
      $0.target = target
      $0.superseded = isSuperseded
      $0.renewed = isRenewed
    }
  }
}

extension ClusterVolume.Origin {
  package init(wire: Warren_V1_VolumeOrigin) { self.init(project: wire.project, path: wire.path) }

  package var wire: Warren_V1_VolumeOrigin {
    .with {
      $0.project = project
      $0.path = path
    }
  }
}

extension VolumeBinding {
  init(wire: Warren_V1_VolumeBinding) {
    self.init(ClusterVolume(id: VolumeID(wire.volumeID), name: wire.name), at: wire.target, pins: wire.pins)
    (dataID, options, isNew, isAnonymous) = (wire.dataID, VolumeOptions(wire.options), wire.new, wire.anonymous)
    path = wire.path
    if wire.hasBoundAt { boundAt = Timestamp(wire: wire.boundAt) }
    if wire.hasNote { note = KeyNote(wire: wire.note) }
    createsSubpath = wire.createsSubpath
    isSealed = wire.sealed
    if wire.hasMount { mount = NodeMount(wire: wire.mount) }
    isSpread = wire.spread
  }

  var wire: Warren_V1_VolumeBinding {
    .with {
      ($0.target, $0.volumeID, $0.name, $0.dataID) = (target, volumeID.rawValue, name, dataID)
      ($0.options, $0.new, $0.pins, $0.anonymous) = (options.values, isNew, pins, isAnonymous)
      $0.path = path
      if let boundAt { $0.boundAt = boundAt.wire }
      if let note { $0.note = note.wire }
      $0.createsSubpath = createsSubpath
      $0.sealed = isSealed
      if let mount { $0.mount = mount.wire }
      $0.spread = isSpread
    }
  }
}

extension VolumeCopy {
  package init(wire: Warren_V1_Volume) {
    self.init(dataID: wire.dataID, name: wire.name, sizeBytes: wire.hasSizeBytes ? wire.sizeBytes : nil)
    isEmpty = wire.empty
    notes = wire.notes.compactMap(KeyNote.init(wire:))
    path = wire.path
    labels = wire.labels
    if wire.hasOwner { owner = ClusterVolume.Owner(wire: wire.owner) }
    if wire.hasOrigin { origin = ClusterVolume.Origin(wire: wire.origin) }
    if wire.hasUsedAt { usedAt = Timestamp(wire: wire.usedAt) }
    if wire.hasDeletedAt { deletedAt = Timestamp(wire: wire.deletedAt) }
    isExpendable = wire.disposal == .delete
  }

  package var wire: Warren_V1_Volume {
    .with {
      $0.dataID = dataID
      $0.name = name
      if let sizeBytes { $0.sizeBytes = sizeBytes }
      $0.empty = isEmpty
      $0.notes = notes.map(\.wire)
      $0.path = path
      $0.labels = labels
      if let owner { $0.owner = owner.wire }
      if let origin { $0.origin = origin.wire }
      if let usedAt { $0.usedAt = usedAt.wire }
      if let deletedAt { $0.deletedAt = deletedAt.wire }
      if isExpendable { $0.disposal = .delete }
    }
  }
}

extension NodeData.PathState {
  package init(wire: Warren_V1_PathState) throws(WarrenError) {
    try self.init(wire: wire, field: "PathReport.state")
  }

  package var wire: Warren_V1_PathState { Warren_V1_PathState(self) }
}

extension VolumeImport {
  package init(wire: Warren_V1_VolumeOperation) {
    self.init(VolumeCopy(wire: wire.record))
    stripComponents = Int(wire.stripComponents)
    replaces = wire.replaces.isEmpty ? nil : wire.replaces
  }

  package var wire: Warren_V1_VolumeOperation {
    .with {
      $0.record = volume.wire
      $0.stripComponents = UInt32(clamping: stripComponents)
      $0.replaces = replaces ?? ""
    }
  }
}

extension Warren_V1_Task {
  /// Whether the task must stay on its node, usually because its data is there. The manager marks that data
  /// while the node is drained or down.
  package var isPinned: Bool {
    let spread = paths.filter(\.spread).map(\.target)
    let createsPath = spec.container.mounts.contains { $0.create && !$0.readOnly && !spread.contains($0.target) }
    return slot > 0 && (spec.pin || createsPath || (volumes + paths).contains(where: \.pins))
  }

  /// Names the volume or path that ties this task to its node, for messages to the user.
  package var pinnedData: String {
    let isLocal = { (binding: Warren_V1_VolumeBinding) in binding.pins && !binding.hasMount }
    return volumes.first(where: isLocal).map { "volume \($0.name)" } ?? paths.first(where: isLocal)?.path ?? "its data"
  }
}
