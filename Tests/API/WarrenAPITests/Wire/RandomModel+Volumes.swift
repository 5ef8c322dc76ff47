import ClusterModel

extension RandomModel {
  mutating func mount() -> Mount {
    var value = Mount(kind: pick([.bind, .tmpfs, .volume]), source: text(), target: text())
    value.readOnly = bool()
    value.tmpfsSizeBytes = uint64()
    value.noCopy = bool()
    value.createsSource = bool()
    value.propagation = text()
    value.recursive = text()
    value.subpath = text()
    value.tmpfsOptions = texts()
    value.unknown = unknown()
    return value
  }

  mutating func volume() -> ClusterVolume {
    var value = ClusterVolume(id: Identifier(text()), name: text(), driver: text())
    value.meta = meta()
    value.labels = labels()
    value.options = VolumeOptions(labels())
    value.options.sealed = Array(text().utf8)
    value.nodeID = pick([nil, "n1"])
    value.dataID = text()
    value.hasData = bool()
    value.owner = optional { $0.volumeOwner() }
    value.transfer = optional { .init(action: $0.text(), dataID: $0.text(), term: $0.uint64()) }
    value.hold = pick([nil, .lost, .switching])
    value.bindings = uint64()
    value.backup = optional { $0.backupPolicy() }
    value.inheritedBackup = optional { $0.backupPolicy() }
    value.standby = optional { $0.standbyPolicy() }
    value.declaredStandby = optional { $0.standbyPolicy() }
    value.epochStart = optional { $0.time() }
    value.superseded = optional { .init(volume: $0.text(), at: $0.time(), dataTime: $0.time()) }
    let lastSeenAt = optional { $0.time() }
    value.superseded?.lastSeenAt = lastSeenAt
    value.lastUsers = [ClusterVolume.User(service: text(), stack: text(), slot: count())]
    value.keys = optional { [$0.dataKey(): $0.time()] }
    value.usedAt = optional { $0.time() }
    value.path = text()
    value.origin = optional { .init(project: $0.text(), path: $0.text()) }
    value.disposal = pick([nil, .trash, .delete])
    value.shared = optional { random in
      var shared = SharedStorage(mounts: ["n1": random.nodeMount()])
      shared.unavailable = random.bool() ? ["n1"] : []
      shared.spreadUsers = [random.text()]
      shared.isMoving = random.bool()
      return shared
    }
    value.unknown = unknown()
    return value
  }

  mutating func volumeOwner() -> ClusterVolume.Owner {
    var value = ClusterVolume.Owner(serviceID: ServiceID(text()), serviceName: text(), slot: count(), target: text())
    value.isSuperseded = bool()
    value.isRenewed = bool()
    return value
  }

  mutating func volumeBinding() -> VolumeBinding {
    var value = VolumeBinding(volume(), at: text(), pins: bool())
    value.isNew = bool()
    value.isAnonymous = bool()
    value.note = optional { $0.keyNote() }
    value.mount = optional { $0.nodeMount() }
    value.isSpread = bool()
    return value
  }

  mutating func nodeMount() -> NodeMount { NodeMount(point: text(), type: text(), source: text()) }

  mutating func dataKey() -> DataKey {
    DataKey(
      pick([.volume, .anonymous, .relativePath, .stackPath, .slotPath]), scope: text(), slot: count(), name: text())
  }

  mutating func keyNote() -> KeyNote {
    var value = KeyNote(dataKey(), counter: time(), user: .init(service: text(), stack: text(), slot: count()))
    value.subpath = text()
    return value
  }

  mutating func dataRecovery() -> DataRecovery {
    var value = DataRecovery(since: time())
    value.awaited = [NodeID(text())]
    value.answered = [NodeID(text())]
    value.chosen = [dataKey()]
    return value
  }
}
