package import ClusterModel
package import WarrenProto

extension TaskStatus {
  package init(wire: Warren_V1_TaskStatus) throws(WarrenError) {
    self.init(
      state: try TaskState(wire: wire.state, default: .pending, field: "TaskStatus.state"), attempt: Int(wire.attempt),
      message: wire.message,
      since: Timestamp(wire: wire.since))
    containerID = wire.containerID
    pid = Int(wire.pid)
    address = wire.address
    lastExit = wire.hasLastExit ? ExitStatus(wire: wire.lastExit) : nil
    nextAttemptAt = wire.hasNextAttemptAt ? Timestamp(wire: wire.nextAttemptAt) : nil
    if wire.hasHealth { health = try TaskHealth(wire: wire.health) }
    if wire.hasImageCheck { imageCheck = try HealthCheck(wire: wire.imageCheck) }
    isStandby = wire.standby
    isImageLoaded = !wire.loadedDigest.isEmpty
    imageDigest = isImageLoaded ? wire.loadedDigest : wire.imageDigest
    (hasMountedVolumes, anonymousVolumes, exposedPorts) = (
      wire.mountedVolumes, wire.anonymousVolumes, wire.exposedPorts
    )
    if wire.hasNextImage { nextImage = ImageFetch(wire: wire.nextImage) }
    isPostStartDone = wire.postStartDone
    postStartFailure = wire.postStartFailure
    warnings = wire.warnings
    if wire.hasStartedAt { startedAt = Timestamp(wire: wire.startedAt) }
    if wire.hasMemoryKills { memoryKills = MemoryKills(wire: wire.memoryKills) }
    isStopped = wire.stopped
    controlGeneration = wire.controlGeneration
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_TaskStatus {
    .with {
      $0.attempt = UInt32(clamping: attempt)
      $0.state = Warren_V1_TaskState(state)
      $0.message = message
      if since != .epoch { $0.since = since.wire }
      $0.containerID = containerID
      $0.pid = UInt32(clamping: pid)
      $0.address = address
      if let lastExit { $0.lastExit = lastExit.wire }
      if let nextAttemptAt { $0.nextAttemptAt = nextAttemptAt.wire }
      if let health { $0.health = health.wire }
      if let imageCheck { $0.imageCheck = imageCheck.wire }
      $0.standby = isStandby
      // The digest of an image that was loaded from an archive goes in its own field, because no registry has it.
      if isImageLoaded { $0.loadedDigest = imageDigest } else { $0.imageDigest = imageDigest }
      $0.mountedVolumes = hasMountedVolumes
      $0.anonymousVolumes = anonymousVolumes
      $0.exposedPorts = exposedPorts
      if let nextImage { $0.nextImage = nextImage.wire }
      $0.postStartDone = isPostStartDone
      $0.postStartFailure = postStartFailure
      $0.warnings = warnings
      if let startedAt { $0.startedAt = startedAt.wire }
      if let memoryKills { $0.memoryKills = memoryKills.wire }
      $0.stopped = isStopped
      $0.controlGeneration = controlGeneration
      $0.restore(unknown)
    }
  }
}

extension TaskStatusUpdate {
  package init(wire: Warren_V1_TaskStatusUpdate) throws(WarrenError) {
    self.init(taskID: TaskID(wire.taskID), status: try TaskStatus(wire: wire.status))
  }

  package var wire: Warren_V1_TaskStatusUpdate {
    .with {
      $0.taskID = taskID.rawValue
      $0.status = status.wire
    }
  }
}

extension MemoryKills {
  init(wire: Warren_V1_MemoryKills) {
    self.init(attempt: Int(wire.attempt), count: Int(wire.count), lastAt: Timestamp(wire: wire.lastAt))
  }

  var wire: Warren_V1_MemoryKills {
    .with {
      $0.attempt = UInt32(clamping: attempt)
      $0.count = UInt32(clamping: count)
      $0.lastAt = lastAt.wire
    }
  }
}
