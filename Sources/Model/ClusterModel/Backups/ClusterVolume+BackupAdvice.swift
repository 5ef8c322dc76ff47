extension ClusterVolume {
  package func backupCommand(_ option: String) -> String { "warren volume update \(backupName.shellWord) \(option)" }

  /// The settings to choose from when the default cannot save the data.
  package func backupChoices(withCopy: Bool) -> String {
    "choose one in the x-warren of its mount: 'backup: {live: true}' saves the files as they are, "
      + "'backup: {command: ...}' a dump, \(withCopy ? "'backup: true' a copy of any size, " : "")"
      + "and 'backup: false' nothing; or run: \(backupCommand("--backup-live")) (or --no-backup)"
  }
}
