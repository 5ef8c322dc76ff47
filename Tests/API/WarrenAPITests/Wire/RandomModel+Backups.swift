import ClusterModel

extension RandomModel {
  mutating func backupPolicy() -> BackupPolicy {
    var value = BackupPolicy(pick(BackupPolicy.Method.allCases), command: texts())
    value.verify = texts()
    value.isVerifyOnly = bool()
    return value
  }

  mutating func backupDestination() -> BackupDestination {
    var value = BackupDestination(id: Identifier(text()), name: text(), repository: text())
    value.meta = meta()
    value.schedule = schedule()
    value.keep = text()
    value.stack = text()
    value.maxFreeze = duration()
    value.verifyEvery = duration()
    value.drillSchedule = text()
    value.bandwidth = Int64(count())
    value.sealedCredentials = bytes()
    value.unknown = unknown()
    return value
  }

  mutating func backupPlan() -> BackupPlan {
    var access = BackupAccess(repository: text(), password: text())
    access.environment = labels()
    access.sshKey = text()
    access.knownHosts = text()
    access.caCertificates = text()
    var value = BackupPlan(destination: backupDestination(), access: access, cluster: ClusterID(text()))
    value.generation = text()
    value.rereadsAll = bool()
    value.items = list {
      var item = BackupPlan.Item($0.volume(), policy: $0.backupPolicy())
      item.stack = $0.text()
      item.service = $0.text()
      item.group = $0.text()
      item.moment = $0.text()
      item.isImplicit = $0.bool()
      return item
    }
    return value
  }

  mutating func backupRecord() -> BackupRecord {
    var value = BackupRecord(text(), at: Identifier(text()))
    value.meta = meta()
    value.attemptedAt = optional { $0.time() }
    value.isRunning = bool()
    value.error = text()
    value.isIncomplete = bool()
    value.failures = count()
    value.succeededAt = optional { $0.time() }
    value.snapshotID = text()
    value.sizeBytes = Int64(count())
    value.frozenFor = duration()
    value.sharesDisk = bool()
    value.warning = text()
    value.exclusion = text()
    value.title = text()
    value.stack = text()
    value.lastDataAt = optional { $0.time() }
    value.damage = optional { BackupDamage($0.text(), foundAt: $0.time()) }
    value.progress = optional { random in
      var progress = CheckProgress()
      progress.parts = random.count()
      progress.partsRead = random.count()
      progress.partReadAt = random.optional { $0.time() }
      progress.allReadAt = random.optional { $0.time() }
      progress.failedRead = random.optional {
        FailedRead(part: $0.pick([1, 7]), of: $0.pick([7, 30]), error: $0.text())
      }
      return progress
    }
    value.unknown = unknown()
    return value
  }
}
