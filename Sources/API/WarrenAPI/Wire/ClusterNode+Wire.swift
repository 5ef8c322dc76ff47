package import ClusterModel
package import WarrenProto

extension ClusterNode {
  package init(wire: Warren_V1_Node) throws(WarrenError) {
    var roles: Set<Role> = []
    for role in wire.roles { roles.insert(try Role(wire: role, field: "Node.roles")) }
    self.init(id: NodeID(wire.id), roles: roles, description: NodeDescription(wire: wire.description_p))
    meta = Meta(wire: wire.meta)
    labels = wire.labels
    availability = try Availability(wire: wire.availability, default: .active, field: "Node.availability")
    state = try State(wire: wire.state, default: .down, field: "Node.state")
    message = wire.message
    if wire.hasRestartDeadline {
      let deadline = Timestamp(wire: wire.restartDeadline)
      orderedRestart = OrderedRestart(wire.restartsForRole ? .roleChange : .upgrade, deadline: deadline)
    }
    if wire.hasRebootDeadline {
      orderedRestart = OrderedRestart(.reboot, deadline: Timestamp(wire: wire.rebootDeadline))
    }
    apiAddress = wire.apiAddress
    raftAddress = wire.raftAddress
    runtimeProblem = wire.runtimeProblem
    keys = wire.keys
    returnedAt = wire.hasReturnedAt ? Timestamp(wire: wire.returnedAt) : nil
    flaps = Int(wire.flaps)
    downAt = wire.hasDownAt ? Timestamp(wire: wire.downAt) : nil
    keysSince = wire.hasKeysSince ? Timestamp(wire: wire.keysSince) : nil
    memberID = wire.memberID
    drainDeadline = wire.hasDrainDeadline ? Timestamp(wire: wire.drainDeadline) : nil
    drainedByAdministrator = wire.drainedByAdministrator
    authority = wire.authority
    leaving = wire.leaving
    forced = wire.forced
    diskPressure = wire.diskPressure
    if wire.hasFaults { faults = NodeFaults(wire: wire.faults) }
    for block in wire.blocks { blocks.append(try IPv4Subnet(block)) }
    imageSupport = wire.imageSupport
    missingPaths = Set(wire.missingPaths)
    followers = wire.followers.map(Follower.init(wire:))
    if wire.relayLane != 0 { relayLane = Int(wire.relayLane) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Node {
    var node = Warren_V1_Node()
    node.id = id.rawValue
    node.meta = meta.wire
    node.roles = roles.map(\.rawValue).sorted().compactMap { Warren_V1_Role(rawValue: Int($0)) }
    node.labels = labels
    node.availability = Warren_V1_Availability(availability)
    node.description_p = description.wire
    node.state = Warren_V1_NodeState(state)
    node.message = message
    if let orderedRestart, isRebooting {
      node.rebootDeadline = orderedRestart.deadline.wire
    } else if let orderedRestart {
      node.restartDeadline = orderedRestart.deadline.wire
      node.restartsForRole = orderedRestart.reason == .roleChange
    }
    node.apiAddress = apiAddress
    node.raftAddress = raftAddress
    node.runtimeProblem = runtimeProblem
    node.keys = keys
    if let returnedAt { node.returnedAt = returnedAt.wire }
    node.flaps = UInt32(clamping: flaps)
    if let downAt { node.downAt = downAt.wire }
    if let keysSince { node.keysSince = keysSince.wire }
    node.memberID = memberID
    if let drainDeadline { node.drainDeadline = drainDeadline.wire }
    node.drainedByAdministrator = drainedByAdministrator
    node.authority = authority
    node.leaving = leaving
    node.forced = forced
    node.diskPressure = diskPressure
    if let faults { node.faults = faults.wire }
    node.blocks = blocks.map(\.description)
    node.imageSupport = imageSupport
    node.missingPaths = missingPaths.sorted()
    node.followers = followers.map(\.wire)
    node.relayLane = UInt32(relayLane ?? 0)
    node.restore(unknown)
    return node
  }
}
