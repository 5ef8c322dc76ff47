/// The files of this machine that a new volume starts with.
package struct FirstCopy {
  package let volume: String
  package let directory: String
  /// Below the directory. That of a directory is `.` or ends in `/.`.
  package let members: [String]
  /// Patterns for tar's `--exclude`.
  package var excluded: [String] = []

  package init(volume: String, directory: String, members: [String]) {
    self.volume = volume
    self.directory = directory
    self.members = members
  }
}
