package import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// The streamed logs of a replica, in `GROUP.replica/wal/ID`, and their replay. See docs/design/wal.md.
extension ReplicaDirectory {
  /// Where a database's crash recovery has ended.
  package struct RecoveryEnd: Sendable {
    /// The end of the last record that was replayed.
    var log: WALPosition
    /// The start of the checkpoint record that the recovered server wrote last.
    var checkpoint: WALPosition

    package init(log: WALPosition, checkpoint: WALPosition) {
      self.log = log
      self.checkpoint = checkpoint
    }
  }

  /// The state of the live stream before a copy is taken.
  package struct WALStart: Sendable {
    fileprivate var wal: ReceivedWAL
    fileprivate var segment: String

    /// - Parameter time: a moment after the copy was taken.
    package func continuation(ofCopyBefore time: NodeTime) async throws -> ReceivedWAL.Continuation? {
      try await wal.continuation(from: segment, ofCopyBefore: time)
    }
  }

  private var walPath: String { "\(path)/wal" }
  /// The database is replayed outside both trees. A recovery that outlives its daemon then cannot write to them.
  private var replayPath: String { "\(path)/replay" }

  /// Nil unless a stream is delivering log.
  package var walStart: WALStart? {
    guard let liveWAL, liveWAL.hasBegun, let last = try? liveWAL.segments().last else { return nil }
    return WALStart(wal: liveWAL, segment: last.name)
  }

  /// Whether the live stream continues the current copy.
  package var continuesLiveWAL: Bool { liveWAL != nil && manifest.copy?.wal?.id == liveWAL?.id }

  /// Whether the stream has to end, or may not begin. A log that continues no copy must also leave room for one. Blocks.
  package func lacksRoomForWAL() throws -> Bool { try roomForWAL() <= (continuesLiveWAL ? 0 : liveWALBytes()) }

  /// Whether a new copy is due, because the log is long or takes half of its room, or the second tree is missing.
  package func isReplaySlow(longestLog limit: Int64) throws -> Bool {
    try !hasSpare || liveWALBytes() > min(limit, roomForWAL())
  }

  private func liveWALBytes() throws -> Int64 {
    Int64(clamping: try liveWAL?.segments().map(\.size).reduce(0, &+) ?? 0)
  }

  private func roomForWAL() throws -> Int64 { try room.bytes(besideCopyOf: replica(at: .now)?.sizeBytes ?? 0) }

  /// Creates the directory of a new log, and deletes those that a killed daemon has left and that continue no copy.
  package func beginWAL(of server: PostgresServer) async throws -> ReceivedWAL {
    try await removeWAL(keeping: [manifest.copy?.wal?.id])
    let wal = ReceivedWAL(id: VolumeID.random().rawValue, server: server, in: walPath)
    try Self.makeDirectory(wal.segmentsPath)
    try Errno.check(chown(wal.segmentsPath, server.directory.uid, server.directory.gid))
    return wal
  }

  /// Saves a log whose stream has ended, or deletes it if it continues no copy.
  package func endWAL(_ wal: ReceivedWAL) async throws {
    let kept = manifest.copy?.wal?.id
    if wal.id == kept { try await wal.save() } else { try await removeWAL(keeping: [kept]) }
  }

  /// Removes all logs, which leaves the plain copy. End the stream first.
  /// - Parameter toTrash: whether the copy's log goes to the trash as `NAME-wal`. Without its primary, it may be all that
  ///   is left of its commits.
  package func dropWAL(toTrash: Bool) async throws {
    var manifest = manifest
    if let continuation = manifest.copy?.wal.take() {
      try await save(manifest)
      let name = manifest.copy?.contents.members[continuation.server.directory.dataID]?.name ?? ""
      // A full disk must not prevent the failover.
      if toTrash { try? await trash(wal(of: continuation), as: Self.trashRecord(for: name, "wal", now: .now)) }
    }
    try await removeWAL(keeping: [])
    try await directories.discard(replayPath)
  }

  private func trash(_ wal: ReceivedWAL, as record: VolumeCopy) async throws {
    try await directories.make(record.dataID, name: record.name) { try Errno.check(rename(wal.segmentsPath, $0)) }
    try await directories.trash.add(record)
  }

  /// The time up to which the copy and its log have all commits; nil if no log continues the copy.
  func walTime(of copy: ReplicaManifest.Copy) -> NodeTime? {
    guard let continuation = copy.wal else { return nil }
    let marks = wal(of: continuation).marks
    return marks.last(reachedAt: marks.received).flatMap { $0.position >= continuation.leastEnd ? $0.time : nil }
  }

  /// Deletes what the current copy does not need.
  func trimWAL() async throws {
    let continuation = manifest.copy?.wal
    try await removeWAL(keeping: [continuation?.id, liveWAL?.id])
    try await directories.discard(replayPath)
    guard let continuation else { return }
    // A new stream may have deleted this log meanwhile. Without its marks, the log continues nothing.
    try? await BlockingExecutor.run { try wal(of: continuation).trim(to: continuation) }
  }

  /// Recovers the database in one tree, while the other keeps the plain copy. If this throws, the replica is as it was.
  /// End the stream first.
  /// - Parameter recover: runs the server's crash recovery on the data directory at this path.
  /// - Returns: the replica, with the age of the recovered database; nil if no log continues the copy.
  package func replayWAL(
    _ recover: (PostgresServer, _ path: String) async throws -> RecoveryEnd
  ) async throws -> Replica? {
    guard let plain = manifest.copy, let continuation = plain.wal else { return nil }
    let id = continuation.server.directory.dataID
    let wal = wal(of: continuation)
    try await makeBothTrees(of: plain)
    var manifest = manifest
    manifest.token = nil
    manifest.copy?.trees = [.spare]
    try await save(manifest)
    let place = "\(replayPath)/\(VolumeID.random())"
    try await directories.discard(replayPath)
    try Self.makeDirectory(replayPath)
    try Errno.check(rename(try directory(of: id, in: .incoming), place))

    let names = ["data"] + continuation.server.directory.names
    let data = try Inode(open(place, Inode.pathOnly | O_CLOEXEC)).directory(at: names)
    try await BlockingExecutor.run {
      unlinkat(data.descriptor, "postmaster.pid", 0)
      try wal.install(continuation, in: try data.directory(at: ["pg_wal"]))
    }
    let end = try await recover(continuation.server, ([place] + names).joined(separator: "/"))
    guard let mark = wal.marks.last(reachedAt: end.log), mark.position >= continuation.leastEnd else {
      throw WarrenError(.dataLoss, "the log ends before the moment of the copy")
    }
    try await BlockingExecutor.run { try Self.removeSegments(after: end, in: try data.directory(at: ["pg_wal"])) }

    try Errno.check(rename(place, try directory(of: id, in: .incoming)))
    try await VolumeDirectories.syncFileSystem(of: path)
    manifest.copy?.trees = [.incoming]
    manifest.copy?.wal = nil
    if continuation.server.directory.isAlone { manifest.copy?.confirmedAt = mark.time }
    try await save(manifest)
    try await removeWAL(keeping: [])
    var recovered = plain
    recovered.confirmedAt = mark.time
    return recovered.replica(at: .now)
  }

  private func makeBothTrees(of copy: ReplicaManifest.Copy) async throws {
    try await releaseSoundCopy()
    _ = try await begin(epoch: copy.contents.epoch, keepsCopy: true, now: .now)
    if copy.trees.contains(.incoming) { return }
    // rsync writes to this tree too, so an index of it from an earlier call would be wrong.
    for id in copy.contents.idsWithData { unlink("\(try directory(of: id, in: .incoming))/index") }
    try await mirror(copy.contents, from: .spare, to: .incoming)
  }

  /// Recovery ends at the first bad record, and the server then writes a different log under the same names. After a
  /// later crash it must not continue with the old one.
  private static func removeSegments(after end: RecoveryEnd, in directory: Inode) throws {
    // The checkpoint record is far shorter than this, but may reach into the next segment.
    let last = end.checkpoint &+ 1024
    for segment in try WALSegment.all(in: directory) where segment.start > last {
      try Errno.check(unlinkat(directory.descriptor, segment.fileName, 0))
    }
  }

  private func wal(of continuation: ReceivedWAL.Continuation) -> ReceivedWAL {
    if let liveWAL, liveWAL.id == continuation.id { return liveWAL }
    return ReceivedWAL(id: continuation.id, server: continuation.server, in: walPath)
  }

  private func removeWAL(keeping ids: [String?]) async throws {
    for id in VolumeDirectories.names(in: walPath) where !ids.contains(id) {
      try await directories.discard("\(walPath)/\(id)")
    }
  }
}
