import ClusterModel

/// Reads `x-warren: {backup: ...}` of a service, a mount or a top-level volume.
enum ComposeBackup {
  static let key = "backup"

  /// Reads the backup policy of a mount or a volume, and refuses unknown keys in its `x-warren`.
  static func policy(of owner: DocumentValue) throws -> BackupPolicy? {
    guard owner.isMapping, let settings = try owner.entriesByKey()["x-warren"]?.value else { return nil }
    try settings.requireKeys(among: [key, ComposeStandby.key])
    return try settings.field(key).map { try policy($0) }
  }

  static func policy(_ value: DocumentValue) throws -> BackupPolicy {
    guard value.isMapping else { return BackupPolicy(try value.flag() ? .copy : .off) }
    try value.requireKeys(among: ["live", "command", "verify"])
    var policy = try method(value)
    guard let verify = try value.field("verify") else { return policy }
    policy.isVerifyOnly = try value.field("live") == nil && value.field("command") == nil
    policy.verify = try verify.isList ? verify.texts() : BackupPolicy(shellCommand: verify.text()).command
    if policy.verify.first?.isEmpty != false { throw verify.error("it is empty; give a command, or leave the key out") }
    do { try policy.validate() } catch { throw verify.error(error.message) }
    return policy
  }

  private static func method(_ value: DocumentValue) throws -> BackupPolicy {
    let isLive = try value.field("live")?.flag() == true
    guard let command = try value.field("command") else { return BackupPolicy(isLive ? .live : .copy) }
    if isLive { throw value.error("a backup is either live or the output of a command; leave one of the two out") }
    let policy =
      try command.isList ? BackupPolicy(.command, command: command.texts()) : BackupPolicy(shellCommand: command.text())
    do { try policy.validate() } catch { throw command.error(error.message) }
    return policy
  }
}

extension ComposeService {
  /// Copies each volume's backup policy to the mounts of that volume in the service's spec. The policy then also works
  /// for external volumes, and is rolled back with the service.
  mutating func readBackups(of service: DocumentValue) throws {
    for volume in volumes { spec.backups[volume.mount.target] = volume.backup }
    guard let value = try service.entriesByKey()["x-warren"]?.value.field(ComposeBackup.key) else { return }
    let policy = try ComposeBackup.policy(value)
    spec.backups[BackupPolicy.everyTarget] = policy
    let affected = volumes.filter { $0.backup?.ifItHasMethod == nil && $0.mount.kind != .tmpfs && !$0.mount.readOnly }
    guard policy.method == .command, affected.count > 1 else { return }
    let targets = affected.map(\.mount.target).joined(separator: ", ")
    reading.note(value, "replaces the files of \(targets) in backups; to replace only one, set it on that volume")
  }
}
