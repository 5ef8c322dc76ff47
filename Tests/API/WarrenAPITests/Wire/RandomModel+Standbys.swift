import ClusterModel

extension RandomModel {
  mutating func standbyPolicy() -> StandbyPolicy {
    var value = StandbyPolicy()
    value.node = pick([nil, "n2"])
    value.interval = duration()
    value.failover = pick(StandbyPolicy.Failover.allCases)
    value.maxLoss = duration()
    value.maxFreeze = duration()
    value.bandwidth = pick([nil, 1 << 20])
    value.wal = pick(StandbyPolicy.WAL.allCases)
    return value
  }

  mutating func standbyGroup() -> StandbyGroup {
    var value = StandbyGroup(id: Identifier(text()), primary: NodeID(text()))
    value.meta = meta()
    value.members = [VolumeID(text()): text()]
    value.policy = standbyPolicy()
    value.standbyNode = pick([nil, "n2"])
    value.epoch = uint64()
    value.generation = uint64()
    value.sealedKey = Array(text().utf8)
    value.promotion = optional { .init(operation: Identifier($0.text())) }
    let dataTime = optional { $0.time() }
    value.lastFailover = optional {
      .init(at: $0.time(), from: NodeID($0.text()), to: NodeID($0.text()), dataTime: dataTime)
    }
    value.move = optional { Identifier($0.text()) }
    value.formerStandby = pick([nil, "n3"])
    value.formerMembers = [VolumeID(text()): text()]
    value.readyGeneration = optional { $0.uint64() }
    value.isReadyAtRest = bool()
    value.fault = optional { PrimaryFault($0.pick([.disk, .runtime, .mesh, .shutdown]), since: $0.time()) }
    value.roundTrip = optional { $0.duration() }
    value.stoppedDaemon = optional { $0.time() }
    value.hasAwaitedReboot = bool()
    value.soundCopy = optional { $0.time() }
    value.server = optional { StandbyServer(serviceName: $0.text(), slot: $0.pick([1, 2]), spec: $0.taskSpec()) }
    value.commits = optional { CommitState(generation: $0.uint64(), counter: $0.uint64(), isInSync: $0.bool()) }
    value.unknown = unknown()
    return value
  }

  mutating func standbyPlan() -> StandbyPlan {
    StandbyPlan(group: standbyGroup(), volumes: list { $0.volume() }, key: Array(text().utf8))
  }
}
