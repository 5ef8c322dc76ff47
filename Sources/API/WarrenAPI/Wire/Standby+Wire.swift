package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension StandbyPolicy {
  /// - Parameter base: the policy that supplies a value for each field that the message omits.
  package init(wire: Warren_V1_StandbyPolicy, base: StandbyPolicy = StandbyPolicy()) throws(WarrenError) {
    self = base
    if wire.hasNodeID { node = NodeID(wire: wire.nodeID) }
    if wire.hasInterval { interval = Duration(wire: wire.interval) }
    failover = try Failover(wire: wire.failover, default: base.failover, field: "StandbyPolicy.failover")
    if wire.hasMaxLoss { maxLoss = Duration(wire: wire.maxLoss) }
    if wire.hasMaxFreeze { maxFreeze = Duration(wire: wire.maxFreeze) }
    if wire.hasBandwidth { bandwidth = wire.bandwidth == 0 ? nil : wire.bandwidth }
    if wire.hasWal { streamsWAL = wire.wal }
    keepsInterval = streamsWAL && (wire.keepsInterval || base.keepsInterval)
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
      if streamsWAL { $0.wal = true }
      $0.keepsInterval = keepsInterval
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
      $0.restore(unknown)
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
