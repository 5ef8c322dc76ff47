package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension BackupPolicy {
  package init(wire: Warren_V1_BackupPolicy) throws(WarrenError) {
    self.init(try Method(wire: wire.method, field: "BackupPolicy.method"), command: wire.command)
    verify = wire.verify
    isVerifyOnly = wire.verifyOnly
  }

  package var wire: Warren_V1_BackupPolicy {
    .with {
      $0.method = Warren_V1_BackupMethod(method)
      $0.command = command
      $0.verify = verify
      $0.verifyOnly = isVerifyOnly
    }
  }
}

extension BackupDestination {
  package init(wire: Warren_V1_BackupDestination) {
    self.init(id: Identifier(wire.id), name: wire.name, repository: wire.repository)
    meta = Meta(wire: wire.meta)
    schedule = JobSchedule(wire: wire.schedule)
    keep = wire.keep
    stack = wire.stack
    maxFreeze = Duration(wire: wire.maxFreeze)
    if wire.hasVerifyEvery { verifyEvery = Duration(wire: wire.verifyEvery) }
    drillSchedule = wire.drillSchedule
    bandwidth = wire.bandwidth
    sealedCredentials = Array(wire.sealedCredentials)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_BackupDestination {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.name = name
      $0.repository = repository
      $0.schedule = schedule.wire
      $0.keep = keep
      $0.stack = stack
      $0.maxFreeze = maxFreeze.wire
      if verifyEvery != Self.defaultVerifyEvery { $0.verifyEvery = verifyEvery.wire }
      $0.drillSchedule = drillSchedule
      $0.bandwidth = bandwidth
      $0.sealedCredentials = Data(sealedCredentials)
      $0.restore(unknown)
    }
  }
}

extension BackupAccess {
  package init(wire: Warren_V1_BackupAccess) {
    self.init(repository: wire.repository, password: wire.password)
    environment = wire.environment
    sshKey = wire.sshKey
    knownHosts = wire.knownHosts
    caCertificates = wire.caCertificates
  }

  package var wire: Warren_V1_BackupAccess {
    .with {
      $0.repository = repository
      $0.password = password
      $0.environment = environment
      $0.sshKey = sshKey
      $0.knownHosts = knownHosts
      $0.caCertificates = caCertificates
    }
  }
}

extension BackupRecord {
  package init(wire: Warren_V1_BackupRecord) {
    self.init(wire.subject, at: Identifier(wire.destinationID))
    if wire.hasMeta { meta = Meta(wire: wire.meta) }
    if wire.hasAttemptedAt { attemptedAt = Timestamp(wire: wire.attemptedAt) }
    isRunning = wire.running
    error = wire.error
    isIncomplete = wire.incomplete
    failures = Int(wire.failures)
    if wire.hasSucceededAt { succeededAt = Timestamp(wire: wire.succeededAt) }
    snapshotID = wire.snapshotID
    sizeBytes = wire.sizeBytes
    frozenFor = Duration(wire: wire.frozenFor)
    sharesDisk = wire.sharesDisk
    warning = wire.warning
    exclusion = wire.exclusion
    title = wire.title
    stack = wire.stack
    if wire.hasLastDataAt { lastDataAt = Timestamp(wire: wire.lastDataAt) }
    if wire.hasProgress { progress = CheckProgress(wire: wire.progress) }
    if wire.hasDamage { damage = BackupDamage(wire.damage.text, foundAt: Timestamp(wire: wire.damage.foundAt)) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_BackupRecord {
    .with {
      if meta != Meta() { $0.meta = meta.wire }
      $0.destinationID = destinationID.rawValue
      $0.subject = subject
      if let attemptedAt { $0.attemptedAt = attemptedAt.wire }
      $0.running = isRunning
      $0.error = error
      $0.incomplete = isIncomplete
      $0.failures = UInt32(clamping: failures)
      if let succeededAt { $0.succeededAt = succeededAt.wire }
      $0.snapshotID = snapshotID
      $0.sizeBytes = sizeBytes
      $0.frozenFor = frozenFor.wire
      $0.sharesDisk = sharesDisk
      $0.warning = warning
      $0.exclusion = exclusion
      $0.title = title
      $0.stack = stack
      if let lastDataAt { $0.lastDataAt = lastDataAt.wire }
      if let progress { $0.progress = progress.wire }
      if let damage {
        $0.damage.foundAt = damage.foundAt.wire
        $0.damage.text = damage.text
      }
      $0.restore(unknown)
    }
  }
}

extension CheckProgress {
  fileprivate init(wire: Warren_V1_CheckProgress) {
    self.init()
    parts = Int(wire.parts)
    partsRead = Int(wire.partsRead)
    if wire.hasPartReadAt { partReadAt = Timestamp(wire: wire.partReadAt) }
    if wire.hasAllReadAt { allReadAt = Timestamp(wire: wire.allReadAt) }
    guard wire.hasFailedRead else { return }
    failedRead = FailedRead(
      part: Int(wire.failedRead.part), of: Int(wire.failedRead.parts), error: wire.failedRead.error)
  }

  fileprivate var wire: Warren_V1_CheckProgress {
    .with {
      $0.parts = UInt32(clamping: parts)
      $0.partsRead = UInt32(clamping: partsRead)
      if let partReadAt { $0.partReadAt = partReadAt.wire }
      if let allReadAt { $0.allReadAt = allReadAt.wire }
      guard let failedRead else { return }
      $0.failedRead.part = UInt32(clamping: failedRead.part)
      $0.failedRead.parts = UInt32(clamping: failedRead.parts)
      $0.failedRead.error = failedRead.error
    }
  }
}

extension BackupPlan {
  package init(wire: Warren_V1_BackupPlan) throws(WarrenError) {
    self.init(
      destination: BackupDestination(wire: wire.destination), access: BackupAccess(wire: wire.access),
      cluster: ClusterID(wire.clusterID))
    generation = wire.generation
    rereadsAll = wire.rereadsAll
    for entry in wire.items {
      var item = Item(try ClusterVolume(wire: entry.volume), policy: try BackupPolicy(wire: entry.policy))
      item.stack = entry.stack
      item.service = entry.service
      item.group = entry.group
      item.moment = entry.moment
      item.isImplicit = entry.implicit
      items.append(item)
    }
  }

  package var wire: Warren_V1_BackupPlan {
    var message = Warren_V1_BackupPlan()
    message.destination = destination.wire
    message.access = access.wire
    message.clusterID = cluster.rawValue
    message.generation = generation
    message.rereadsAll = rereadsAll
    message.items = items.map { item in
      .with {
        $0.volume = item.volume.wire
        $0.policy = item.policy.wire
        $0.stack = item.stack
        $0.service = item.service
        $0.group = item.group
        $0.moment = item.moment
        $0.implicit = item.isImplicit
      }
    }
    return message
  }
}

extension BackupProgress {
  package init(wire: Warren_V1_BackupProgress) {
    self.init(wire.name, step: wire.step)
    doneBytes = wire.doneBytes
    totalBytes = wire.totalBytes
    if wire.hasResult { result = BackupRecord(wire: wire.result) }
  }

  package func wire(at destination: String) -> Warren_V1_BackupProgress {
    .with {
      $0.destination = destination
      $0.name = name
      $0.step = step
      $0.doneBytes = doneBytes
      $0.totalBytes = totalBytes
      if let result { $0.result = result.wire }
    }
  }
}

extension BackupSnapshot {
  /// The snapshot as a row of a listing.
  package func wire(at destination: String) -> Warren_V1_BackupSnapshot {
    .with {
      $0.id = id
      $0.destination = destination
      $0.name = name
      $0.time = time.wire
      $0.kind = kind.rawValue
      $0.clusterID = cluster.rawValue
      $0.stack = stack
      $0.nodeID = node?.rawValue ?? ""
      $0.incomplete = isIncomplete
      $0.rewritten = isRewritten
      $0.superseded = isSuperseded
      $0.damaged = isDamaged
    }
  }
}
