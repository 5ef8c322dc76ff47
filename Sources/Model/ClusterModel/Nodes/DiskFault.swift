/// A disk of a node that lacks space, will soon lack it, cannot be checked, or has stalled.
package struct DiskFault: Hashable, Sendable {
  package enum State: UInt8, Sendable, CaseIterable {
    case filling = 1
    case low
    case full
    /// The file system does not answer, so its free space is unknown.
    case silent
    /// The disk has finished no write for a minute.
    case stalled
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
  /// Since when the disk has had so little space that writes may fail, or has been stalled. Otherwise nil.
  package var ranOutAt: Timestamp?
  /// The services that write to `paths`. For a stalled disk, also those that write to its volumes.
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

extension ClusterNode {
  package var stalledDisks: [DiskFault] { faults?.disks.filter { $0.state == .stalled } ?? [] }
  /// Whether the node cannot store or start a task, because one of its own directories is on a stalled disk.
  package var isOwnDiskStalled: Bool { stalledDisks.contains(where: \.isOwn) }
}
