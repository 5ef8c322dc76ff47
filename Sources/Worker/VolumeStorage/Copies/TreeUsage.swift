import FileCopy
import Glibc
import SystemPackage

/// The bytes and inodes that a tree uses. Measuring them is a blocking call.
struct TreeUsage {
  private(set) var bytesByDevice: [UInt64: Int] = [:]
  private(set) var files = 0
  private var linked: Set<FileStamp.Identity> = []

  /// - Throws: `Errno.deadlock` if the tree contains the directory `forbidden`.
  init(of top: Inode?, forbidding forbidden: FileStamp.Identity, _ cancellation: ThreadCancellation) throws {
    if let top { try add(top, depth: 0, forbidden, cancellation) }
  }

  func bytes(exceptOn device: UInt64?) -> Int { bytesByDevice.filter { $0.key != device }.values.reduce(0, &+) }

  private mutating func add(
    _ entry: Inode, depth: Int, _ forbidden: FileStamp.Identity, _ cancellation: ThreadCancellation
  ) throws {
    try cancellation.check()
    let stamp = try FileStamp(entry)
    if stamp.version.identity == forbidden { throw Errno.deadlock }
    if stamp.links > 1, stamp.type != S_IFDIR, !linked.insert(stamp.version.identity).inserted { return }
    bytesByDevice[stamp.version.identity.device, default: 0] &+= stamp.allocatedBytes
    files += 1
    // Stop quietly at the depth limit: `MirrorPass` reports a tree that is too deep, with its path.
    guard stamp.type == S_IFDIR, depth < Inode.mostDepth else { return }
    for name in try MirrorPass.copiedNames(in: entry) {
      if let inner = try entry.entry(name) { try add(inner, depth: depth + 1, forbidden, cancellation) }
    }
  }
}
