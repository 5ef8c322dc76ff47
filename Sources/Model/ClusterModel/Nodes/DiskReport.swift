/// One thing that takes space on a node's disk.
package struct DiskItem: Hashable, Sendable {
  package enum Kind: UInt8, Sendable, CaseIterable {
    /// An image's content and unpacked layers. A layer that several images share is counted for only one of them.
    case image = 1
    /// The files that a task's container has written outside its mounts.
    case container
    case log
    case volume
    case path
    /// A standby copy of a volume, a point-in-time copy, a database dump, or the backup cache.
    case copy
    case trash
    /// Everything else on the disk.
    case other
  }

  package var kind: Kind
  package var name: String
  /// The task id if the item is a container or a log. The `dataID` if it is a volume, a bind mount or a trash entry.
  package var id = ""
  /// The `NodeDisk.directory` of the disk that holds the item.
  package var disk = ""
  /// The item's directory on the node; empty if it has none.
  package var path = ""
  package var bytes: Int64 = 0
  package var files: Int64 = 0
  /// Whether the time ran out before the whole item was measured, so that its size is a lower bound.
  package var isPartial = false
  /// Whether the item is an image or a volume that no task on the node uses.
  package var isUnused = false

  package init(_ kind: Kind, name: String, id: String = "") {
    self.kind = kind
    self.name = name
    self.id = id
  }
}

extension [DiskItem] {
  /// The total size as text, prefixed with `>` if an item was only partly measured.
  package var sizeText: String {
    (contains(where: \.isPartial) ? ">" : "") + ByteCount.text(map(\.bytes).reduce(0, +))
  }
}

/// A file system that holds a node's data directory, volumes or images, or a path that a service writes to.
package struct NodeDisk: Hashable, Sendable {
  /// A directory of Warren's on this file system, or else its mount point. It identifies the disk in reports.
  package var directory: String
  package var totalBytes: Int64 = 0
  package var freeBytes: Int64 = 0
  /// The number of inodes; zero if the file system does not count them.
  package var totalInodes: Int64 = 0
  package var freeInodes: Int64 = 0
  /// The services that write to the disk. Empty if the disk holds a directory of Warren's.
  package var services: [String] = []

  package init(directory: String) { self.directory = directory }
}

/// A node's disks, and the items that use their space.
package struct DiskReport: Hashable, Sendable {
  package var disks: [NodeDisk] = []
  /// The items, largest first.
  package var items: [DiskItem] = []
  /// What could not be measured, and why.
  package var notes: [String] = []

  package init() {}
}

package struct DiskQuery: Hashable, Sendable {
  package static let defaultTimeLimit = Duration.seconds(10)
  package static let longestTimeLimit = Duration.seconds(600)

  package var timeLimit: Duration
  /// Whether to measure only the files of containers.
  package var containersOnly: Bool
  /// Whether to report only the size and free space of each disk, which requires reading no files.
  package var disksOnly = false

  package init(timeLimit: Duration = defaultTimeLimit, containersOnly: Bool = false) {
    self.timeLimit = timeLimit
    self.containersOnly = containersOnly
  }
}
