import ClusterModel

extension RandomModel {
  static let objectKinds: [ObjectName.Kind] = [.service, .secret, .volume, .config, .network]
  static let findingKinds: [Finding.Kind] = [
    .created, .updated, .deleted, .pruned, .kept, .moved, .disowned, .missingExternal, .unplaceable, .orphaned,
    .dataLeft,
    .dataKept, .dataNew, .dataLeftBehind, .dataMissing, .dataShared, .dataFound,
    .standby, .portYielded, .notPublished, .portTaken, .notBuilt, .overwritten, .lifeCycleChanged,
  ]
  static let operationKinds: [ClusterOperation.Kind] = [
    .moveVolume, .drainNode, .exportVolume, .deleteStack, .pruneStack, .restoreBackup, .failOver,
  ]
  static let operationStates: [ClusterOperation.State] = [.running, .cancelling, .succeeded, .failed, .cancelled]
  static let operationSteps: [ClusterOperation.Step] = [.waiting, .stopping, .copying, .cleaningUp]

  mutating func objectName() -> ObjectName { ObjectName(pick(Self.objectKinds), text()) }

  mutating func stack() -> ClusterStack {
    var value = ClusterStack(name: text())
    value.meta = meta()
    value.members = list { $0.objectName() }
    value.borrowed = list { $0.objectName() }
    value.deploys = list { $0.uint64() }
    value.failedDeploys = list { $0.uint64() }
    value.disowned = list { $0.objectName() }
    value.deleting = bool()
    value.prunedImages = labels()
    value.unknown = unknown()
    return value
  }

  mutating func stackDeploy() -> StackDeploy {
    var value = StackDeploy(stack: text(), number: uint64())
    value.meta = meta()
    value.previous = pick([nil, 1, .max])
    value.restores = pick([nil, 2, .max])
    value.isAdopted = bool()
    value.changes = list { $0.objectName() }
    value.images = labels()
    value.services = list { $0.service().spec }
    value.networks = list { $0.network() }
    value.secrets = list { $0.secret() }
    value.volumes = texts()
    value.unknown = unknown()
    return value
  }

  mutating func finding() -> Finding {
    var value = Finding(pick(Self.findingKinds), objectName(), on: pick([nil, "n1"]), text: text())
    value.position = text()
    value.path = text()
    return value
  }

  mutating func dataLocation() -> DataLocation {
    var value = DataLocation(node: NodeID(text()), dataID: text(), volume: text())
    value.trashed = optional { $0.volumeCopy() }
    return value
  }

  mutating func volumeCopy() -> VolumeCopy {
    var value = VolumeCopy(volume(), deletedAt: optional { $0.time() })
    value.sizeBytes = pick([nil, 7])
    value.isEmpty = bool()
    return value
  }

  mutating func restoreRequest() -> RestoreRequest {
    var value = RestoreRequest(pick(RestoreRequest.Scope.allCases), name: text())
    value.destination = text()
    value.at = optional { $0.time() }
    value.newName = text()
    value.node = pick([nil, "n1"])
    value.isAlone = bool()
    value.choices = labels().mapValues { NodeID($0) }
    return value
  }

  mutating func operation() -> ClusterOperation {
    var value = ClusterOperation(id: OperationID(text()), kind: pick(Self.operationKinds), subject: text())
    value.meta = meta()
    value.state = pick(Self.operationStates)
    value.step = pick(Self.operationSteps)
    value.findings = list { $0.finding() }
    value.failure = optional { .init(WarrenError($0.pick(WarrenError.Code.allCases), $0.text())) }
    value.requestedNode = pick([nil, "n1"])
    value.targetNode = pick([nil, "n2"])
    value.volumes = texts()
    value.attempts = count()
    value.drainGrace = duration()
    value.services = texts().map { ServiceID($0) }
    value.pruned = list { $0.objectName() }
    value.deletesVolumes = bool()
    value.skipsTrash = bool()
    value.restore = optional { $0.restoreRequest() }
    value.failover = optional { FailoverRequest(group: $0.text(), epoch: $0.uint64()) }
    value.failover?.dataTime = pick([nil, .epoch, Timestamp(seconds: 7)])
    value.failover?.isAutomatic = bool()
    value.failover?.emptyVolumes = texts()
    value.stagedPaths = list { $0.dataLocation() }
    value.switchedPaths = list { $0.dataLocation() }
    value.copies = list { $0.dataLocation() }
    value.garbage = list { $0.dataLocation() }
    value.unknown = unknown()
    return value
  }
}
