package import ClusterModel
package import WarrenProto

extension ClusterService {
  package init(wire: Warren_V1_Service) throws(WarrenError) {
    self.init(id: ServiceID(wire.id), spec: try ServiceSpec(wire: wire.spec))
    meta = Meta(wire: wire.meta)
    revision = wire.revision
    deleting = wire.deleting
    revisions = try wire.revisions.map(ServiceRevision.init(wire:))
    if wire.hasRollout { rollout = try Rollout(wire: wire.rollout) }
    waitsToStart = wire.waitsToStart
    imageDigests = wire.imageDigests
    virtualIP = IPv4Address(wire.virtualIp)
    for (slot, node) in wire.pins { pins[Int(slot)] = NodeID(node) }
    awaitedJobs = wire.awaitedJobs.map {
      AwaitedJob(revision: $0.revision, job: $0.job, jobRevision: $0.jobRevision)
    }
    unpreparedRevisions = Set(wire.unpreparedRevisions)
    projectLabels = wire.projectLabels
    control = ServiceControl(wire: wire.control)
    appliedControl = ServiceControl(wire: wire.appliedControl)
    pulledDigest = wire.pulledDigest
    scheduleState = ScheduleState(wire: wire.scheduleState)
    if !wire.portNodeID.isEmpty { portNode = NodeID(wire.portNodeID) }
    if !wire.spareImageNodeID.isEmpty { spareImageNode = NodeID(wire.spareImageNodeID) }
    isScript = wire.script
    guardsPrivateNames = wire.guardsPrivateNames
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Service {
    var message = Warren_V1_Service()
    message.id = id.rawValue
    message.meta = meta.wire
    message.spec = spec.wire
    message.revision = revision
    message.deleting = deleting
    message.revisions = revisions.map(\.wire)
    if let rollout { message.rollout = rollout.wire }
    message.waitsToStart = waitsToStart
    message.imageDigests = imageDigests
    message.virtualIp = virtualIP?.description ?? ""
    for (slot, node) in pins { message.pins[UInt32(clamping: slot)] = node.rawValue }
    message.awaitedJobs = awaitedJobs.map { awaited in
      .with {
        $0.revision = awaited.revision
        $0.job = awaited.job
        $0.jobRevision = awaited.jobRevision
      }
    }
    message.unpreparedRevisions = unpreparedRevisions.sorted()
    message.projectLabels = projectLabels
    if control != ServiceControl() { message.control = control.wire }
    if appliedControl != ServiceControl() { message.appliedControl = appliedControl.wire }
    message.pulledDigest = pulledDigest
    if scheduleState != ScheduleState() { message.scheduleState = scheduleState.wire }
    message.portNodeID = portNode?.rawValue ?? ""
    message.spareImageNodeID = spareImageNode?.rawValue ?? ""
    message.script = isScript
    message.guardsPrivateNames = guardsPrivateNames
    message.restore(unknown)
    return message
  }
}
