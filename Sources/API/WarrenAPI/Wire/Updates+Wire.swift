package import ClusterModel
package import WarrenProto

extension ImageUpdatePolicy {
  package init(wire: Warren_V1_ImageUpdatePolicy) {
    self.init(schedule: wire.hasSchedule ? JobSchedule(wire: wire.schedule) : nil)
    if wire.hasMinAge { minAge = Duration(wire: wire.minAge) }
    rehearses = !wire.noRehearsal
  }

  package var wire: Warren_V1_ImageUpdatePolicy {
    .with {
      if let schedule { $0.schedule = schedule.wire }
      $0.minAge = minAge.wire
      $0.noRehearsal = !rehearses
    }
  }
}

extension ImageCheck {
  package init(wire: Warren_V1_ImageCheck) {
    self.init(service: wire.service, image: wire.image)
    runningDigest = wire.runningDigest
    tagDigest = wire.tagDigest
    newerTag = wire.newerTag
    newerMajorTag = wire.newerMajorTag
    hasComparedTags = wire.tagsCompared
    note = wire.note
    mayFollow = wire.mayFollow
    problem = wire.problem
    tagProblem = wire.tagProblem
    announced = wire.announced
    triedDigests = wire.triedDigests
    if wire.hasNewSince { newSince = Timestamp(wire: wire.newSince) }
    if wire.hasPostponedSince { postponedSince = Timestamp(wire: wire.postponedSince) }
    if wire.hasFailingSince { failingSince = Timestamp(wire: wire.failingSince) }
    if wire.hasAnnouncedAt { announcedAt = Timestamp(wire: wire.announcedAt) }
    if wire.hasScheduledAt { scheduledAt = Timestamp(wire: wire.scheduledAt) }
    checkedAt = Timestamp(wire: wire.checkedAt)
    if wire.hasFailure { failure = Failure(wire: wire.failure) }
  }

  package var wire: Warren_V1_ImageCheck {
    .with {
      $0.service = service
      $0.image = image
      $0.runningDigest = runningDigest
      $0.tagDigest = tagDigest
      $0.newerTag = newerTag
      $0.newerMajorTag = newerMajorTag
      $0.tagsCompared = hasComparedTags
      $0.note = note
      $0.mayFollow = mayFollow
      $0.problem = problem
      $0.tagProblem = tagProblem
      $0.announced = announced
      $0.triedDigests = triedDigests
      if let newSince { $0.newSince = newSince.wire }
      if let postponedSince { $0.postponedSince = postponedSince.wire }
      if let failingSince { $0.failingSince = failingSince.wire }
      if let announcedAt { $0.announcedAt = announcedAt.wire }
      if let scheduledAt { $0.scheduledAt = scheduledAt.wire }
      $0.checkedAt = checkedAt.wire
      if let failure { $0.failure = failure.wire }
      $0.state = Warren_V1_ImageState(state)
    }
  }
}

extension ImageCheck.Failure {
  package init(wire: Warren_V1_UpdateFailure) {
    self.init(at: Timestamp(wire: wire.at), reason: wire.reason, wasDeployed: wire.deployed)
  }

  package var wire: Warren_V1_UpdateFailure {
    .with {
      $0.reason = reason
      $0.at = at.wire
      $0.deployed = wasDeployed
    }
  }
}

extension StackUpdate {
  package init(wire: Warren_V1_StackUpdate) throws(WarrenError) {
    self.init(try Source(wire: wire.source, field: "StackUpdate.source"))
    services = wire.services
    caller = wire.caller
    backupDestination = wire.backupDestination
    previousDeploy = wire.previousDeploy
    fault = wire.fault
    serving = wire.serving
    uncopied = wire.noCopy
    hadOutage = wire.hadOutage
    lastLines = wire.lastLines
    if wire.hasBackupTime { backupTime = Timestamp(wire: wire.backupTime) }
    if wire.hasStartTime { startTime = Duration(wire: wire.startTime) }
    stage = try Stage(wire: wire.stage, field: "StackUpdate.stage")
    rehearses = !wire.noRehearsal
    changes = wire.changes.map(Change.init(wire:))
  }

  package var wire: Warren_V1_StackUpdate {
    .with {
      $0.services = services
      $0.caller = caller
      $0.backupDestination = backupDestination
      $0.previousDeploy = previousDeploy
      $0.fault = fault
      $0.serving = serving
      $0.noCopy = uncopied
      $0.hadOutage = hadOutage
      $0.lastLines = lastLines
      if let backupTime { $0.backupTime = backupTime.wire }
      if let startTime { $0.startTime = startTime.wire }
      $0.source = Warren_V1_UpdateSource(source)
      $0.stage = Warren_V1_UpdateStage(stage)
      $0.noRehearsal = !rehearses
      $0.changes = changes.map(\.wire)
    }
  }
}

extension StackUpdate.Change {
  package init(wire: Warren_V1_ImageChange) {
    self.init(service: wire.service, image: wire.image, from: wire.oldDigest, to: wire.newDigest)
    revision = wire.revision
    ports = wire.ports.map(UInt16.init(clamping:))
  }

  package var wire: Warren_V1_ImageChange {
    .with {
      $0.service = service
      $0.image = image
      $0.oldDigest = oldDigest
      $0.newDigest = newDigest
      $0.revision = revision
      $0.ports = ports.map(UInt32.init)
    }
  }
}

extension TagQuery {
  package init(wire: Warren_V1_TagQuery) {
    self.init(reference: wire.reference)
    runningDigests = wire.runningDigests
    comparedDigest = wire.comparedDigest
    skipsTags = wire.skipsTags
    includesLoaded = wire.includesLoaded
    originDigests = wire.originDigests
    comparedTags = wire.comparedTags
  }

  package var wire: Warren_V1_TagQuery {
    .with {
      $0.reference = reference
      $0.runningDigests = runningDigests
      $0.comparedDigest = comparedDigest
      $0.skipsTags = skipsTags
      $0.includesLoaded = includesLoaded
      $0.originDigests = originDigests
      $0.comparedTags = comparedTags
    }
  }
}

extension TagAnswer {
  package init(wire: Warren_V1_TagAnswer) {
    self.init()
    digest = wire.digest
    outdatedDigests = wire.outdatedDigests
    newerTag = wire.newerTag
    newerMajorTag = wire.newerMajorTag
    tagProblem = wire.tagProblem
    isOrigin = wire.isOrigin
    hasComparedTags = wire.tagsCompared
  }

  package var wire: Warren_V1_TagAnswer {
    .with {
      $0.digest = digest
      $0.outdatedDigests = outdatedDigests
      $0.newerTag = newerTag
      $0.newerMajorTag = newerMajorTag
      $0.tagProblem = tagProblem
      $0.isOrigin = isOrigin
      $0.tagsCompared = hasComparedTags
    }
  }
}

extension DataClone {
  package init(wire: Warren_V1_DataClone) throws(WarrenError) {
    self.init(of: try ClusterVolume(wire: wire.source), as: VolumeCopy(wire: wire.target), fileName: wire.fileName)
    isOverlay = wire.isOverlay
  }

  package var wire: Warren_V1_DataClone {
    .with {
      $0.fileName = fileName
      $0.isOverlay = isOverlay
      $0.source = source.wire
      $0.target = target.wire
    }
  }
}
