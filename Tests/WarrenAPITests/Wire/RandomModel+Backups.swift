import ClusterModel

extension RandomModel {
  mutating func backupPolicy() -> BackupPolicy { BackupPolicy(pick(BackupPolicy.Method.allCases), command: texts()) }

  mutating func backupDestination() -> BackupDestination {
    var value = BackupDestination(id: Identifier(text()), name: text(), repository: text())
    value.meta = meta()
    value.schedule = schedule()
    value.keep = text()
    value.stack = text()
    value.maxFreeze = duration()
    value.sealedCredentials = bytes()
    value.unknown = unknown()
    return value
  }

  mutating func backupPlan() -> BackupPlan {
    var access = BackupAccess(repository: text(), password: text())
    access.environment = labels()
    access.sshKey = text()
    access.knownHosts = text()
    var value = BackupPlan(destination: backupDestination(), access: access, cluster: ClusterID(text()))
    value.generation = text()
    value.items = list {
      var item = BackupPlan.Item($0.volume(), policy: $0.backupPolicy())
      item.stack = $0.text()
      item.service = $0.text()
      item.group = $0.text()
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
    value.unknown = unknown()
    return value
  }
}
