import ArgumentParser
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeUpdate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "update", abstract: "Change how a volume or a path is backed up.",
    discussion: example(
      "warren volume update cache --no-backup", "warren volume update edge-1:/srv/photos --backup-live",
      note: "This overrides x-warren in Compose files, until --backup-default. No task is restarted."))

  @Argument(help: "Name, id or path.", completion: .volumeNames) var name: String
  @Flag(help: "Back it up from a point-in-time copy.") var backup = false
  @Flag(help: "Leave it out of backups.") var noBackup = false
  @Flag(help: "Back up its files as they are, without a copy or a freeze.") var backupLive = false
  @Option(help: ArgumentHelp("Back up the output of this shell command in place of its files.", valueName: "command"))
  var backupCommand: String?
  @Flag(help: "Follow the Compose file, or the default.") var backupDefault = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if [backup, noBackup, backupLive, backupCommand != nil, backupDefault].count(where: \.self) == 1 { return }
    throw ValidationError("give one of --backup, --no-backup, --backup-live, --backup-command and --backup-default")
  }

  func run() async throws {
    let method: BackupPolicy.Method = noBackup ? .off : backupLive ? .live : .copy
    let policy = backupCommand.map(BackupPolicy.init(shellCommand:)) ?? BackupPolicy(method)
    let request = Warren_V1_UpdateVolumeRequest.with {
      $0.id = name
      $0.backup = backupDefault ? .init() : policy.wire
    }
    let volume = try await options.withClient { client in
      try await client.call(needing: .safeguards) { try await $0.updateVolume(request, options: options.callOptions) }
    }.volume
    try format.print(volume, id: volume.id, text: "✓ Volume updated: \(volume.name)\n")
  }
}
