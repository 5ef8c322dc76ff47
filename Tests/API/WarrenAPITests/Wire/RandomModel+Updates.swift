import ClusterModel

extension RandomModel {
  mutating func imageUpdatePolicy() -> ImageUpdatePolicy {
    var value = ImageUpdatePolicy(schedule: optional { JobSchedule($0.text()) })
    value.minAge = duration()
    value.rehearses = bool()
    return value
  }

  mutating func imageCheck() -> ImageCheck {
    var value = ImageCheck(service: text(), image: text())
    value.checkedAt = time()
    value.runningDigest = text()
    value.tagDigest = text()
    value.newerTag = text()
    value.newerMajorTag = text()
    value.note = text()
    value.hasComparedTags = bool()
    value.mayFollow = bool()
    value.tagProblem = text()
    value.announced = texts()
    value.triedDigests = texts()
    value.newSince = optional { $0.time() }
    value.postponedSince = optional { $0.time() }
    value.failingSince = optional { $0.time() }
    value.announcedAt = optional { $0.time() }
    value.scheduledAt = optional { $0.time() }
    value.problem = pick(["", "down"])
    value.failure = optional { .init(at: $0.time(), reason: $0.text(), wasDeployed: $0.bool()) }
    return value
  }

  mutating func stackUpdate() -> StackUpdate {
    var value = StackUpdate(pick([.tags, .file]))
    value.stage = pick([.preparing, .deploying, .rollingBack])
    value.rehearses = bool()
    value.previousDeploy = uint64()
    value.caller = text()
    value.backupDestination = text()
    value.fault = text()
    value.services = texts()
    value.serving = texts()
    value.uncopied = texts()
    value.hadOutage = bool()
    value.startTime = pick([nil, .seconds(40)])
    value.lastLines = texts()
    value.backupTime = optional { $0.time() }
    value.changes = list {
      var change = StackUpdate.Change(service: $0.text(), image: $0.text(), from: $0.text(), to: $0.text())
      change.revision = $0.uint64()
      change.ports = $0.pick([[], [80, .max]])
      return change
    }
    return value
  }

  mutating func devices() -> NodeDevices {
    var value = NodeDevices()
    value.paths = texts()
    value.cdiNames = texts()
    value.problems = texts()
    return value
  }
}
