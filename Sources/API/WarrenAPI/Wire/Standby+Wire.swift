package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension StandbyPolicy {
  /// - Parameter base: the policy that supplies a value for each field that the message omits. Without one, the message
  ///   is a whole policy, which 0.8.0 may have written.
  package init(wire: Warren_V1_StandbyPolicy, base: StandbyPolicy? = nil) throws(WarrenError) {
    self = base ?? StandbyPolicy()
    if wire.hasNodeID { node = NodeID(wire: wire.nodeID) }
    if wire.hasInterval { interval = Duration(wire: wire.interval) }
    failover = try Failover(wire: wire.failover, default: failover, field: "StandbyPolicy.failover")
    if wire.hasMaxLoss { maxLoss = Duration(wire: wire.maxLoss) }
    if wire.hasMaxFreeze { maxFreeze = Duration(wire: wire.maxFreeze) }
    if wire.hasBandwidth { bandwidth = wire.bandwidth == 0 ? nil : wire.bandwidth }
    switch wire.walMode {
    case .automatic: wal = .automatic
    case .required: wal = .required
    case .sync: wal = .sync
    case .unspecified: if wire.hasWal || base == nil { wal = wire.wal ? .async : .off }
    case .UNRECOGNIZED: throw WarrenError(.invalidArgument, "this version does not know that 'wal'; upgrade Warren")
    }
  }

  package var wire: Warren_V1_StandbyPolicy {
    .with {
      if let node { $0.nodeID = node.rawValue }
      $0.interval = interval.wire
      // 0.8.0 refuses the value, but reads its absence as `manual`.
      if failover != .lossless { $0.failover = Warren_V1_FailoverMode(failover) }
      $0.maxLoss = maxLoss.wire
      $0.maxFreeze = maxFreeze.wire
      if let bandwidth { $0.bandwidth = bandwidth }
      if wal.isRequired { $0.wal = true }
      $0.walMode = [.automatic: .automatic, .required: .required, .sync: .sync][wal] ?? .unspecified
    }
  }
}

extension StandbyGroup {
  package init(wire: Warren_V1_StandbyGroup) throws(WarrenError) {
    self.init(id: Identifier(wire.id), primary: NodeID(wire.primaryNodeID))
    meta = Meta(wire: wire.meta)
    for (volume, dataID) in wire.members { members[VolumeID(volume)] = dataID }
    policy = try StandbyPolicy(wire: wire.policy)
    if wire.hasStandbyNodeID { standbyNode = NodeID(wire.standbyNodeID) }
    epoch = wire.epoch
    generation = wire.generation
    sealedKey = Array(wire.sealedKey)
    if wire.hasPromotionID { promotion = Promotion(operation: Identifier(wire.promotionID)) }
    if wire.hasLastFailover { lastFailover = Failover(wire: wire.lastFailover) }
    if wire.hasMoveID { move = Identifier(wire.moveID) }
    if wire.hasFormerStandbyNodeID { formerStandby = NodeID(wire.formerStandbyNodeID) }
    for (volume, dataID) in wire.formerMembers { formerMembers[VolumeID(volume)] = dataID }
    readyGeneration = wire.awaitsWriters ? nil : wire.readyGeneration
    isReadyAtRest = wire.readyAtRest
    fault = PrimaryFault(wire: wire.fault)
    if wire.hasRoundTrip { roundTrip = Duration(wire: wire.roundTrip) }
    if wire.hasStoppedDaemon { stoppedDaemon = Timestamp(wire: wire.stoppedDaemon) }
    hasAwaitedReboot = wire.awaitedReboot
    if wire.hasSoundCopy { soundCopy = Timestamp(wire: wire.soundCopy) }
    if wire.hasServer {
      let spec = try TaskSpec(wire: wire.server.spec)
      server = StandbyServer(serviceName: wire.server.serviceName, slot: Int(wire.server.slot), spec: spec)
    }
    if wire.hasCommits { commits = CommitState(wire: wire.commits) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_StandbyGroup {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      for (volume, dataID) in members { $0.members[volume.rawValue] = dataID }
      $0.policy = policy.wire
      $0.primaryNodeID = primary.rawValue
      if let standbyNode { $0.standbyNodeID = standbyNode.rawValue }
      $0.epoch = epoch
      $0.generation = generation
      $0.sealedKey = Data(sealedKey)
      if let promotion { $0.promotionID = promotion.operation.rawValue }
      if let lastFailover { $0.lastFailover = lastFailover.wire }
      if let move { $0.moveID = move.rawValue }
      if let formerStandby { $0.formerStandbyNodeID = formerStandby.rawValue }
      for (volume, dataID) in formerMembers { $0.formerMembers[volume.rawValue] = dataID }
      $0.awaitsWriters = readyGeneration == nil
      $0.readyGeneration = readyGeneration ?? 0
      $0.readyAtRest = isReadyAtRest
      if let fault { $0.fault = fault.wire }
      if let roundTrip { $0.roundTrip = roundTrip.wire }
      if let stoppedDaemon { $0.stoppedDaemon = stoppedDaemon.wire }
      $0.awaitedReboot = hasAwaitedReboot
      if let soundCopy { $0.soundCopy = soundCopy.wire }
      if let server {
        $0.server.serviceName = server.serviceName
        $0.server.slot = UInt32(clamping: server.slot)
        $0.server.spec = server.spec.wire
      }
      if let commits { $0.commits = commits.wire }
      $0.restore(unknown)
    }
  }
}

extension CommitState {
  init(wire: Warren_V1_CommitState) {
    self.init(generation: wire.generation, counter: wire.counter, isInSync: wire.inSync)
  }

  var wire: Warren_V1_CommitState {
    .with {
      $0.generation = generation
      $0.counter = counter
      $0.inSync = isInSync
    }
  }
}

extension PrimaryFault {
  /// Returns nil if the fault's kind is unset or unknown. That is safe, because the leader detects the fault again.
  init?(wire: Warren_V1_PrimaryFault) {
    guard let kind = Kind(rawValue: UInt8(clamping: wire.kind.rawValue)) else { return nil }
    self.init(kind, since: Timestamp(wire: wire.since))
  }

  var wire: Warren_V1_PrimaryFault {
    .with {
      $0.kind = .init(rawValue: Int(kind.rawValue)) ?? .unspecified
      $0.since = since.wire
    }
  }
}

extension StandbyGroup.Failover {
  init(wire: Warren_V1_FailoverRecord) {
    self.init(
      at: Timestamp(wire: wire.at), from: NodeID(wire.fromNodeID), to: NodeID(wire.toNodeID),
      dataTime: wire.hasDataTime ? Timestamp(wire: wire.dataTime) : nil)
  }

  package var wire: Warren_V1_FailoverRecord {
    .with {
      $0.at = at.wire
      $0.fromNodeID = from.rawValue
      $0.toNodeID = to.rawValue
      if let dataTime { $0.dataTime = dataTime.wire }
    }
  }
}

extension ClusterVolume.Superseded {
  init(wire: Warren_V1_SupersededData) {
    self.init(volume: wire.volumeName, at: Timestamp(wire: wire.at), dataTime: Timestamp(wire: wire.dataTime))
    if wire.hasLastSeenAt { lastSeenAt = Timestamp(wire: wire.lastSeenAt) }
  }

  var wire: Warren_V1_SupersededData {
    .with {
      $0.volumeName = volume
      $0.at = at.wire
      $0.dataTime = dataTime.wire
      if let lastSeenAt { $0.lastSeenAt = lastSeenAt.wire }
    }
  }
}

extension StandbyPlan {
  package init(wire: Warren_V1_StandbyPlan) throws(WarrenError) {
    self.init(group: try StandbyGroup(wire: wire.group), volumes: [], key: Array(wire.key))
    volumes = try wire.volumes.map(ClusterVolume.init(wire:))
  }

  package var wire: Warren_V1_StandbyPlan {
    .with {
      $0.group = group.wire
      $0.volumes = volumes.map(\.wire)
      $0.key = Data(key)
    }
  }
}
