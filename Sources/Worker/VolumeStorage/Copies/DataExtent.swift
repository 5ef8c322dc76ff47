import ClusterModel
import FileCopy
import Glibc
import SystemPackage

/// The size or kind of a volume or path, which decides whether a backup saves it by default.
package enum DataExtent: Equatable, Sendable {
  /// The size of its files. Counting stops once that exceeds the limit, because a library may take hours to walk.
  case files(bytes: Int64)
  /// It is a socket, a pipe or a device.
  case special
  /// It contains the node's own volumes.
  case ownState

  package init(of original: OriginalData, limit: Int64, beside directories: VolumeDirectories) async throws {
    self = try await ThreadCancellation.run(priority: .background) { cancellation in
      if (OriginalData.realPath(directories.root) ?? directories.root).isWithin(original.path) { return .ownState }
      var bytes: Int64 = 0
      func add(_ entry: Inode, depth: Int) throws {
        try cancellation.check()
        let stamp = try FileStamp(entry)
        if stamp.type == S_IFREG { bytes += min(Int64(stamp.version.size), limit + 1) }
        guard stamp.type == S_IFDIR, depth < Inode.mostDepth else { return }
        for name in try MirrorPass.copiedNames(in: entry) where bytes <= limit {
          if let inner = try entry.entry(name) { try add(inner, depth: depth + 1) }
        }
      }
      do {
        let top = try original.open()
        guard [S_IFDIR, S_IFREG].contains(try FileStamp(top).type) else { return .special }
        try add(top, depth: 0)
      } catch let error as Errno {
        throw WarrenError(.failedPrecondition, "cannot read all of \(original.name); \(error); check its file system")
      }
      return .files(bytes: bytes)
    }
  }
}
