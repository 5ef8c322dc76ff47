package import ClusterModel
package import WarrenProto

extension ClusterTask {
  package init(wire: Warren_V1_Task) throws(WarrenError) {
    self.init(
      id: TaskID(wire.id), serviceID: ServiceID(wire.serviceID), serviceName: wire.serviceName, slot: Int(wire.slot), revision: wire.revision,
      spec: try TaskSpec(wire: wire.spec))
    meta = Meta(wire: wire.meta)
    nodeID = wire.nodeID.isEmpty ? nil : NodeID(wire.nodeID)
    desiredState = try DesiredState(wire: wire.desiredState, default: .running, field: "Task.desired_state")
    status = try TaskStatus(wire: wire.status)
    if wire.hasProvenAt { provenAt = Timestamp(wire: wire.provenAt) }
    if wire.hasRunningSince { runningSince = Timestamp(wire: wire.runningSince) }
    if wire.hasCrashes { crashes = CrashStreak(wire: wire.crashes) }
    isStandby = wire.standby
    if wire.hasRetiredAt { retiredAt = Timestamp(wire: wire.retiredAt) }
    supersededBy = wire.supersededBy
    imageDigest = wire.imageDigest
    rollbackImage = wire.rollbackImage
    startsAfter = wire.startsAfter
    address = IPv4Address(wire.address)
    (volumes, volumeNote) = (wire.volumes.map(VolumeBinding.init(wire:)), wire.volumeNote)
    (expandedHostname, lingers) = (wire.hostname, wire.lingers)
    paths = wire.paths.map(VolumeBinding.init(wire:))
    dataFindings = try wire.dataFindings.map(Finding.init(wire:))
    awaitsVerification = wire.awaitsVerification
    if wire.hasNextImage { nextImage = ImageRequest(wire: wire.nextImage) }
    control = ServiceControl(wire: wire.control)
    if wire.hasRun { run = TaskRun(wire: wire.run) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Task {
    var message = Warren_V1_Task()
    message.id = id.rawValue
    message.meta = meta.wire
    message.serviceID = serviceID.rawValue
    message.serviceName = serviceName
    message.slot = UInt32(clamping: slot)
    message.nodeID = nodeID?.rawValue ?? ""
    message.revision = revision
    message.spec = spec.wire
    message.desiredState = Warren_V1_DesiredState(desiredState)
    message.status = status.wire
    if let provenAt { message.provenAt = provenAt.wire }
    if let runningSince { message.runningSince = runningSince.wire }
    if let crashes { message.crashes = crashes.wire }
    message.standby = isStandby
    if let retiredAt { message.retiredAt = retiredAt.wire }
    message.supersededBy = supersededBy
    message.imageDigest = imageDigest
    message.rollbackImage = rollbackImage
    message.startsAfter = startsAfter
    message.address = address?.description ?? ""
    (message.volumes, message.volumeNote) = (volumes.map(\.wire), volumeNote)
    (message.hostname, message.lingers) = (expandedHostname, lingers)
    message.paths = paths.map(\.wire)
    message.dataFindings = dataFindings.map(\.wire)
    message.awaitsVerification = awaitsVerification
    if let nextImage { message.nextImage = nextImage.wire }
    if control != ServiceControl() { message.control = control.wire }
    if let run { message.run = run.wire }
    message.restore(unknown)
    return message
  }
}
