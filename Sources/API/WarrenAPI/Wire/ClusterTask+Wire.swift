package import ClusterModel
package import WarrenProto

extension ClusterTask {
  package init(wire: Warren_V1_Task) throws(WarrenError) {
    self.init(
      id: TaskID(wire.id), serviceID: ServiceID(wire.serviceID), serviceName: wire.serviceName, slot: Int(wire.slot),
      revision: wire.revision,
      spec: try TaskSpec(wire: wire.spec))
    meta = Meta(wire: wire.meta)
    nodeID = NodeID(wire: wire.nodeID)
    desiredState = try DesiredState(wire: wire.desiredState, default: .running, field: "Task.desired_state")
    status = try TaskStatus(wire: wire.status)
    if wire.hasProvenAt { provenAt = Timestamp(wire: wire.provenAt) }
    if wire.hasRunningSince { runningSince = Timestamp(wire: wire.runningSince) }
    if wire.hasCrashes { crashes = CrashStreak(wire: wire.crashes) }
    isStandby = wire.standby
    if wire.hasRetiredAt { retiredAt = Timestamp(wire: wire.retiredAt) }
    supersededBy = wire.supersededBy
    hasFailedOnNode = wire.failedOnNode
    imageDigest = wire.imageDigest
    rollbackImage = wire.rollbackImage
    startsAfter = wire.startsAfter
    startsAfterHealthy = wire.startsAfterHealthy
    isScript = wire.script
    address = IPv4Address(wire.address)
    (volumes, volumeNote) = (wire.volumes.map(VolumeBinding.init(wire:)), wire.volumeNote)
    (expandedHostname, lingers) = (wire.hostname, wire.lingers)
    paths = wire.paths.map(VolumeBinding.init(wire:))
    dataFindings = try wire.dataFindings.map(Finding.init(wire:))
    awaitsVerification = wire.awaitsVerification
    if wire.hasNextImage { nextImage = ImageRequest(wire: wire.nextImage) }
    control = ServiceControl(wire: wire.control)
    leavesFiles = wire.leavesFiles
    inheritsFilesOf = wire.filesOf.isEmpty ? nil : TaskID(wire.filesOf)
    if wire.hasRun { run = TaskRun(wire: wire.run) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Task {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.serviceID = serviceID.rawValue
      $0.serviceName = serviceName
      $0.slot = UInt32(clamping: slot)
      $0.nodeID = nodeID?.rawValue ?? ""
      $0.revision = revision
      $0.spec = spec.wire
      $0.desiredState = Warren_V1_DesiredState(desiredState)
      $0.status = status.wire
      if let provenAt { $0.provenAt = provenAt.wire }
      if let runningSince { $0.runningSince = runningSince.wire }
      if let crashes { $0.crashes = crashes.wire }
      $0.standby = isStandby
      if let retiredAt { $0.retiredAt = retiredAt.wire }
      $0.supersededBy = supersededBy
      $0.failedOnNode = hasFailedOnNode
      $0.imageDigest = imageDigest
      $0.rollbackImage = rollbackImage
      $0.startsAfter = startsAfter
      $0.startsAfterHealthy = startsAfterHealthy
      $0.script = isScript
      $0.address = address?.description ?? ""
      $0.volumes = volumes.map(\.wire)
      $0.volumeNote = volumeNote
      $0.hostname = expandedHostname
      $0.lingers = lingers
      $0.paths = paths.map(\.wire)
      $0.dataFindings = dataFindings.map(\.wire)
      $0.awaitsVerification = awaitsVerification
      if let nextImage { $0.nextImage = nextImage.wire }
      if control != ServiceControl() { $0.control = control.wire }
      $0.leavesFiles = leavesFiles
      $0.filesOf = inheritsFilesOf?.rawValue ?? ""
      if let run { $0.run = run.wire }
      $0.restore(unknown)
    }
  }
}
