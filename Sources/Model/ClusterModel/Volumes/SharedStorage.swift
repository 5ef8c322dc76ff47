/// The state of data that several nodes reach at once: a path on a shared file system, or a network volume with a
/// standby. The record's node is then only the place of its writers, and can change without a copy.
/// See docs/design/shared-storage.md.
package struct SharedStorage: Hashable, Sendable {
  /// The nodes on which the path is proven to be the same directory. Empty for a network volume.
  package var mounts: [NodeID: NodeMount] = [:]
  /// The proven nodes whose mount is missing now, or does not answer.
  package var unavailable: Set<NodeID> = []
  /// The lower-case names of the services that may run on any of the nodes. All other users run on the record's node.
  package var spreadUsers: Set<String> = []
  /// Whether the users on the record's node are stopping, to start on another. None of them is placed meanwhile.
  package var isMoving = false

  package init(mounts: [NodeID: NodeMount] = [:]) { self.mounts = mounts }

  package mutating func forgetNodes(where isRemoved: (NodeID) -> Bool) {
    mounts = mounts.filter { !isRemoved($0.key) }
    unavailable = unavailable.filter { !isRemoved($0) }
  }

  /// The node that has the files on its own disk, and exports them to the others.
  package var server: NodeID? { mounts.first(where: \.value.isLocal)?.key }

  package func isProven(on node: NodeID) -> Bool { mounts.isEmpty || mounts[node] != nil }
  package func isUsable(on node: NodeID) -> Bool { isProven(on: node) && !unavailable.contains(node) }
}

/// The file system that holds a path on one node.
package struct NodeMount: Hashable, Sendable {
  /// The file systems that store their data on this machine. `fuseblk` is NTFS or exFAT through FUSE.
  package static let localTypes: Set = [
    "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "bcachefs", "f2fs", "jfs", "reiserfs", "nilfs2", "vfat", "exfat",
    "ntfs", "ntfs3", "hfsplus", "fuseblk", "fuse.mergerfs", "fuse.shfs", "ecryptfs", "tmpfs",
  ]

  /// The file systems that several machines can mount at once. Any other FUSE file system may be one too.
  private static let networkTypes: Set = [
    "nfs", "nfs4", "cifs", "smb3", "ceph", "lustre", "gpfs", "beegfs", "gfs2", "ocfs2", "afs", "9p", "virtiofs",
    "fuse",
  ]

  package var point: String
  /// The type and the source are empty for a local file system, because a device's name may change at a boot.
  package var type: String
  package var source: String

  package init(point: String, type: String = "", source: String = "") {
    self.point = point
    self.type = type
    self.source = source
  }

  package var isLocal: Bool { type.isEmpty }

  /// Whether other machines may have mounted the same file system of this type.
  package static func mayBeShared(type: String) -> Bool {
    networkTypes.contains(type) || type.hasPrefix("fuse.") && !localTypes.contains(type)
  }
}

/// One step of the proof that a path is the same directory on several nodes. A node answers with the mount of each
/// path at which the step has succeeded.
package struct MountQuery: Hashable, Sendable {
  package enum Step: UInt8, Sendable {
    case inspect = 1
    case writeToken, findToken, removeToken
  }

  package var step: Step
  package var paths: [String]
  package var token: String

  package init(_ step: Step, paths: [String], token: String = "") {
    self.step = step
    self.paths = paths
    self.token = token
  }
}

extension ClusterVolume {
  /// Whether the service mounts this data from any node, so that the record's node does not matter to it.
  package func isSpread(for service: String) -> Bool {
    shared.map { $0.spreadUsers.contains(service.lowercased()) } ?? options.isShared
  }
}

extension VolumeBinding {
  /// Sets what follows from the record's `shared` for a task of `service` on `node`.
  package mutating func followSharing(of record: ClusterVolume, service: String, node: NodeID) {
    guard record.shared != nil || record.options.isShared else { return }
    pins = !record.isSpread(for: service)
    mount = record.shared?.mounts[node]
    isSpread = !pins && mount != nil
  }
}

extension [ClusterVolume] {
  /// Whether another node has all of this data as it is, so that a failover loses nothing.
  package var needNoCopy: Bool { !isEmpty && allSatisfy { $0.shared != nil } }
}
