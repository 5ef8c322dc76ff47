/// A disk of a node that lacks space, will soon lack it, or cannot be checked.
package struct DiskFault: Hashable, Sendable {
  package enum State: UInt8, Sendable, CaseIterable {
    case filling = 1
    case low
    case full
    /// The file system does not answer, so its free space is unknown.
    case silent
  }

  package var state: State
  /// The disk's `NodeDisk.directory`; for a silent disk, a path on it.
  package var directory: String
  /// Whether the disk holds the node's data directory, volumes or images. Other disks only hold paths of services.
  package var isOwn = false
  /// The type of the file system, such as `ext4`.
  package var fileSystem = ""
  package var lacksInodes = false
  /// The number of days until a `filling` disk is full.
  package var daysUntilFull = 0
  /// Since when the disk has had so little space that writes may fail. Nil if it has more.
  package var ranOutAt: Timestamp?
  /// The services that write to `paths`.
  package var services: [String] = []
  /// The host paths on the disk that services write to.
  package var paths: [String] = []

  package init(_ state: State, directory: String) {
    self.state = state
    self.directory = directory
  }

  /// Returns the fault with the `ranOutAt` of an earlier report, if the disk had already run out of space then.
  package func continuing(_ earlier: [DiskFault]) -> DiskFault {
    var fault = self
    if ranOutAt != nil { fault.ranOutAt = earlier.first { $0.directory == directory }?.ranOutAt ?? ranOutAt }
    return fault
  }
}
