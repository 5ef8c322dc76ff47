import ClusterModel

extension RandomModel {
  static let objectKinds: [ObjectName.Kind] = [.service, .secret, .volume, .config, .network]
  static let findingKinds: [Finding.Kind] = [
    .created, .updated, .deleted, .pruned, .kept, .moved, .disowned, .missingExternal, .unplaceable, .orphaned,
    .dataLeft,
    .dataKept, .dataNew, .dataLeftBehind, .dataMissing, .dataShared, .dataFound, .fileUnreadable,
    .standby, .portYielded, .portAudience, .notPublished, .portTaken, .notBuilt, .overwritten, .lifeCycleChanged,
    .buildReplaced,
    .leftInDocker,
    .drillHealthy, .drillStarted, .drillSkipped,
  ]
  static let operationKinds: [ClusterOperation.Kind] = [
    .moveVolume, .drainNode, .exportVolume, .deleteStack, .pruneStack, .restoreBackup, .failOver,
    .importVolume, .deleteVolume, .undeleteVolume, .drill, .updateStack,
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
    value.sealedFiles = bytes()
    value.filesDeploy = uint64()
    value.imageChecks = list { $0.imageCheck() }
    value.downServices = list {
      DownService(
        name: $0.text(), since: $0.time(), virtualIP: $0.pick([nil, IPv4Address("10.0.0.7")]), image: $0.text(),
        digest: $0.pick([nil, "sha256:a"]))
    }
    value.downDeploy = uint64()
    value.isProject = bool()
    value.machines = texts()
    value.source = optional { $0.stackSource() }
    value.unknown = unknown()
    return value
  }

  mutating func stackSource() -> StackSource {
    var value = StackSource(node: NodeID(text()), checkout: text(), directory: text())
    value.composeFiles = texts()
    value.environmentFiles = texts()
    value.profiles = texts()
    value.ignoresUnsupported = bool()
    value.inputs = texts()
    value.buildInputs = texts()
    value.variables = texts()
    value.missingVariables = texts()
    value.digests = [text(): text()]
    value.formerCheckout = text()
    value.contentCommit = text()
    value.commit = text()
    value.isUnfinished = bool()
    value.wasRolledBack = bool()
    value.failure = optional {
      var failure = FollowFailure($0.pick(FollowFailure.Kind.allCases), commit: $0.text(), reason: $0.text())
      failure.subject = $0.text()
      failure.inputs = $0.texts()
      failure.since = $0.time()
      failure.triedAt = $0.optional { $0.time() }
      failure.isBeforeDeploy = $0.bool()
      failure.isOfReading = $0.bool()
      return failure
    }
    return value
  }

  mutating func follower() -> Follower {
    var value = Follower(checkout: text(), lastPassAt: time())
    value.interval = optional { $0.duration() }
    value.rehearses = bool()
    value.wrapper = text()
    value.stackWrappers = [text(): text()]
    value.problem = optional { Follower.Problem($0.text(), isOfFetch: $0.bool(), since: $0.time()) }
    return value
  }

  mutating func stackDeploy() -> StackDeploy {
    var value = StackDeploy(stack: text(), number: uint64())
    value.meta = meta()
    value.previous = pick([nil, 1, .max])
    value.restores = pick([nil, 2, .max])
    value.isAdopted = bool()
    value.caller = text()
    value.commit = text()
    value.changes = list { $0.objectName() }
    value.images = labels()
    value.digests = labels()
    value.previousDigests = labels()
    value.services = list { $0.service().spec }
    value.networks = list { $0.network() }
    value.secrets = list { $0.secret() }
    value.volumes = texts()
    value.checkpoint = optional {
      let copy = DataLocation(node: $0.pick(["n1", "n2"]), dataID: $0.text(), volume: $0.text())
      return DataCheckpoint(at: $0.time(), copies: [copy], uncovered: $0.texts())
    }
    value.unknown = unknown()
    return value
  }

  mutating func finding() -> Finding {
    var value = Finding(pick(Self.findingKinds), objectName(), on: pick([nil, "n1"]), text: text())
    value.remedy = pick([nil, .adopt, .release, .removeMount])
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
    value.isExpendable = bool()
    value.notes = [keyNote()]
    return value
  }

  mutating func restoreRequest() -> RestoreRequest {
    var value = RestoreRequest(pick(RestoreRequest.Scope.allCases), name: text())
    value.destination = text()
    value.at = optional { $0.time() }
    value.newName = text()
    value.node = pick([nil, "n1"])
    value.isAlone = bool()
    value.acceptsRewritten = bool()
    value.isPartial = bool()
    value.choices = labels().mapValues { NodeID($0) }
    value.rollback = optional {
      var rollback = RestoreRequest.Rollback(from: $0.uint64(), to: $0.uint64())
      rollback.caller = $0.text()
      rollback.stopped = $0.texts()
      rollback.kept = $0.texts()
      rollback.replaced = $0.texts()
      return rollback
    }
    return value
  }

  mutating func work() -> ClusterOperation.Work {
    let services = texts().map { ServiceID($0) }
    switch pick(Self.operationKinds) {
    case .moveVolume: return .moveVolume(to: pick([nil, "n1"]))
    case .drainNode: return .drainNode(grace: duration())
    case .exportVolume: return .exportVolume()
    case .deleteStack: return .deleteStack(services: services, volumes: pick([nil, .trash, .delete]))
    case .pruneStack: return .pruneStack(services: services, resources: list { $0.objectName() })
    case .restoreBackup:
      let staged = list { $0.dataLocation() }
      return .restoreBackup(restoreRequest(), .init(staged: staged, switched: list { $0.dataLocation() }))
    case .failOver:
      var request = FailoverRequest(group: text(), epoch: uint64())
      request.dataTime = pick([nil, .epoch, Timestamp(seconds: 7)])
      request.isAutomatic = bool()
      request.emptyVolumes = texts()
      request.isLossless = bool()
      request.lastSeenAt = optional { $0.time() }
      return .failOver(request)
    case .importVolume: return .importVolume()
    case .deleteVolume: return .deleteVolume
    case .undeleteVolume:
      var request = UndeleteRequest(volumeCopy(), on: NodeID(text()), newName: text(), replaces: bool())
      request.replacesEmpty = bool()
      return .undeleteVolume(request)
    case .updateStack: return .updateStack(stackUpdate())
    case .drill:
      var drill = Drill(destination: text())
      drill.restoreTime = optional { $0.duration() }
      drill.startTime = optional { $0.duration() }
      return .drill(drill)
    }
  }

  mutating func operation() -> ClusterOperation {
    var value = ClusterOperation(id: OperationID(text()), work(), subject: text())
    value.meta = meta()
    value.state = pick(Self.operationStates)
    value.step = pick(Self.operationSteps)
    value.findings = list { $0.finding() }
    value.failure = optional { .init(WarrenError($0.pick(WarrenError.Code.allCases), $0.text())) }
    value.targetNode = pick([nil, "n2"])
    value.volumes = texts()
    value.attempts = count()
    value.copies = list { $0.dataLocation() }
    value.garbage = list { $0.dataLocation() }
    value.unknown = unknown()
    return value
  }
}
