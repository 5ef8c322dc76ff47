import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeUpdate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "update", abstract: "Change the backups or the standby of a volume or a path.",
    discussion: example(
      "warren volume update cache --no-backup", "warren volume update edge-1:/srv/photos --backup-live",
      "warren volume update pgdata --standby --every 30s --failover auto",
      note: "This overrides x-warren in Compose files: for backups until --backup-default, and for a standby until its "
        + "settings in the file change. No task is restarted."))

  @Argument(help: "Name, id or path.", completion: .volumeNames) var name: String
  @Flag(help: "Back it up from a point-in-time copy.") var backup = false
  @Flag(help: "Leave it out of backups.") var noBackup = false
  @Flag(help: "Back up its files as they are, without a copy or a freeze.") var backupLive = false
  @Option(help: ArgumentHelp("Back up the output of this shell command in place of its files.", valueName: "command"))
  var backupCommand: String?
  @Flag(help: "Follow the Compose file, or the default.") var backupDefault = false
  @OptionGroup var standby: StandbyOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  private var backupFlags: Int {
    [backup, noBackup, backupLive, backupCommand != nil, backupDefault].count(where: \.self)
  }

  func validate() throws {
    let advice = "give one of --backup, --no-backup, --backup-live, --backup-command and --backup-default"
    if backupFlags > 1 { throw ValidationError(advice) }
    if backupFlags == 0, !standby.isWanted, !standby.noStandby {
      throw ValidationError("\(advice), or --standby or --no-standby")
    }
  }

  func run() async throws {
    let method: BackupPolicy.Method = noBackup ? .off : backupLive ? .live : .copy
    let policy = backupCommand.map(BackupPolicy.init(shellCommand:)) ?? BackupPolicy(method)
    let request = Warren_V1_UpdateVolumeRequest.with {
      $0.id = name
      if backupFlags > 0 { $0.backup = backupDefault ? .init() : policy.wire }
      standby.fill(&$0)
    }
    let response = try await options.withClient { client in
      var response = try await client.call { try await $0.updateVolume(request, options: options.callOptions) }
      // A standby has no size until it is first copied, so estimate its size as the sum of its volumes' sizes.
      let status = response.volume.standbyStatus
      for name in standby.isWanted && status.sizeBytes == 0 ? status.volumes : [] {
        response.volume.standbyStatus.sizeBytes &+=
          (try? await client.volume(name, options.callOptions))?.sizeBytes ?? 0
      }
      return response
    }
    for finding in try [Finding](wire: response.findings) { finding.printNote() }
    let volume = response.volume
    let details = standby.isWanted ? volume.standbyStatus.details.map { "  \($0): \($1)\n" }.joined() : ""
    try format.print(volume, id: volume.id, text: "✓ Volume updated: \(volume.name)\n\(details)")
  }
}
