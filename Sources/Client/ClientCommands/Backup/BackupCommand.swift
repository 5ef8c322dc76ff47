import ArgumentParser
import CommandKit

struct BackupCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Back up volumes and the cluster's state on a schedule, and restore them.",
    discussion: example(
      "warren backup add nightly /mnt/backup/warren --password-file password.txt", "warren backup run",
      "warren backup list"),
    subcommands: [
      BackupAdd.self, BackupUpdate.self, BackupRunCommand.self, BackupList.self, BackupSnapshots.self,
      BackupRestore.self, BackupDrill.self, BackupCheck.self, BackupRepairCommand.self, BackupPrune.self,
      BackupDelete.self,
    ])
}
