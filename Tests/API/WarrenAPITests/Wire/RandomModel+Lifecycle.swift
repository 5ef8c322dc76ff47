import ClusterModel

extension RandomModel {
  mutating func control() -> ServiceControl {
    var value = ServiceControl()
    value.isStopped = bool()
    value.generation = uint64()
    value.signal = text()
    value.awaitsUpdates = bool()
    value.grace = optional { $0.duration() }
    value.kills = bool()
    return value
  }

  mutating func hook() -> LifecycleHook {
    var value = LifecycleHook(command: texts())
    value.settings = optional { model in
      var settings = StepSettings()
      settings.entrypoint = model.optional { $0.texts() }
      settings.isPrivileged = model.bool()
      settings.readOnly = model.bool()
      settings.capAdd = model.texts()
      settings.capDrop = model.texts()
      settings.groups = model.texts()
      settings.limits = model.resources()
      return settings
    }
    value.user = text()
    value.workingDirectory = text()
    value.env = texts()
    value.image = text()
    value.isPrivileged = bool()
    return value
  }

  mutating func healthTimings() -> HealthTimings {
    var value = HealthTimings()
    value.interval = optional { $0.duration() }
    value.timeout = optional { $0.duration() }
    value.retries = optional { $0.int(1...1000) }
    value.startPeriod = optional { $0.duration() }
    value.startInterval = optional { $0.duration() }
    return value
  }

  mutating func imageRequest() -> ImageRequest {
    var value = ImageRequest(reference: text(), revision: uint64(), at: time())
    value.digest = text()
    value.pullPolicy = pick(ContainerOptions.PullPolicy.allCases)
    return value
  }

  mutating func imageRecord() -> ImageRecord {
    var value = ImageRecord(reference: text(), digests: Set(texts()), archiveBytes: Int64(int(0...1_000_000)))
    value.meta = meta()
    value.nodes = Set(texts().map { NodeID($0) })
    value.layers = Set(texts())
    value.lastUser = text()
    value.origin = pick([.unknown, .local, .registry])
    value.originDigest = text()
    value.isReplaced = bool()
    value.unusedSince = optional { $0.time() }
    value.unknown = unknown()
    return value
  }
}
