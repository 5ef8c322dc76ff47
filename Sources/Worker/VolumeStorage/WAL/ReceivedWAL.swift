import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// The log that 0.8.0 received beside a copy, as its manifest describes it.
///
///     GROUP.replica/wal/ID/segments
///     GROUP.replica/wal/ID/marks.json
struct ReceivedWAL: Codable, Equatable, Sendable {
  struct Server: Codable, Equatable, Sendable {
    var directory: Directory
  }

  struct Directory: Codable, Equatable, Sendable {
    var dataID: String
    var names: [String]
    /// Whether the standby group holds nothing else, so that the log brings all of it up to date.
    var isAlone: Bool
  }

  /// Each commit that was on the primary's disk at `time` ends at or before `position`.
  fileprivate struct Mark: Codable {
    var position: WALPosition
    var time: NodeTime
  }

  fileprivate struct Marks: Codable {
    var marks: [Mark]
    var received: WALPosition
  }

  var id: String
  var server: Server
  var firstSegment: String
  /// The copy's pages may depend on all log up to here, so a shorter log must not replace the copy's own.
  var leastEnd: WALPosition
}

extension ReplicaDirectory {
  private var receivedPath: String { "\(path)/wal" }

  package var hasReceivedWAL: Bool { access(receivedPath, F_OK) == 0 }

  /// Moves the log that 0.8.0 has received into the copy's own `pg_wal`, where any server replays it. The copy is whole
  /// after each step.
  package func absorbReceivedWAL() async throws {
    guard hasReceivedWAL else { return }
    var manifest = manifest
    if manifest.targets == nil, let wal = manifest.copy?.wal.take(), let tree = manifest.copy?.trees.first {
      let marks = ReceivedWAL.Marks.decoded(fromFile: "\(receivedPath)/\(wal.id)/marks.json")
      if let marks,
        let mark = marks.marks.last(where: { (wal.leastEnd...).contains($0.position) && $0.position <= marks.received })
      {
        try await BlockingExecutor.run { try link(wal, into: tree) }
        try await VolumeDirectories.syncFileSystem(of: path)
        manifest.token = nil
        manifest.copy?.trees = [tree]
        if wal.server.directory.isAlone { manifest.copy?.confirmedAt = mark.time }
      }
      try await save(manifest)
    }
    for name in ["replay", "wal"] { try await directories.discard("\(path)/\(name)") }
  }

  private func link(_ wal: ReceivedWAL, into tree: ReplicaManifest.Tree) throws {
    let data = "\(try directory(of: wal.server.directory.dataID, in: tree))/data"
    unlink(CopyIndex.file(ofCopyAt: data))
    let target = try OriginalData(ownPath: data, name: data).open().directory(
      at: wal.server.directory.names + ["pg_wal"])
    let source = try Inode(open(receivedPath, Inode.pathOnly | O_CLOEXEC)).directory(at: [wal.id, "segments"])
    for segment in WALSegment.run(from: wal.firstSegment, in: try WALSegment.all(in: source)) {
      unlinkat(target.descriptor, "new", 0)
      try Errno.check(linkat(source.descriptor, segment.fileName, target.descriptor, "new", 0))
      try Errno.check(renameat(target.descriptor, "new", target.descriptor, segment.name))
    }
    // A rename between two links of one file does nothing.
    unlinkat(target.descriptor, "new", 0)
  }
}
