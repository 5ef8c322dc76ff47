package import ClusterModel
import FileCopy
package import Foundation
import Synchronization
import SystemPackage

/// A node's files for standbys and moves: replicas (`GROUP.replica/`), and the records of sent (`GROUP.sent`) and
/// verified (`GROUP.verified`) files.
///
/// Replicas are stored in the same directory as the volumes, so that a promotion is a rename.
package final class ReplicaStore: Sendable {
  private static let sent = ".sent"
  private static let verified = ".verified"

  private let directories: VolumeDirectories
  package let copies: CopyStore
  private let room: StandbyRoom
  /// The indexes that could not be saved because the disk was full. They are kept in memory, because a volume must
  /// still be movable off a full disk.
  private let unsaved = Mutex<[String: SentIndex]>([:])

  package init(directories: VolumeDirectories, copies: CopyStore) {
    self.directories = directories
    self.copies = copies
    room = StandbyRoom(root: directories.root)
  }

  package var replicaGroups: [String] { VolumeDirectories.ids(in: directories.root, suffix: ".replica") }

  package func directory(of group: String) throws -> ReplicaDirectory {
    ReplicaDirectory(
      path: "\(try directories.path(group)).replica", directories: directories, copies: copies, room: room)
  }

  /// Whether disk space is short: with a second copy of `size` bytes kept, writing `extraBytes` more would use space
  /// that the services need.
  package func isShort(withCopyOf size: Int64, extraBytes: Int64) -> Bool {
    (try? room.bytes(besideCopyOf: size)).map { $0 <= extraBytes } ?? false
  }

  /// Reads a group's verification log. Returns a new log if the file is missing or damaged, or belongs to another
  /// replica.
  package func verificationLog(of group: String, subject: String) -> VerificationLog {
    let log = (try? file(of: group, Self.verified)).flatMap(VerificationLog.decoded)
    return log.flatMap { $0.subject == subject ? $0 : nil } ?? VerificationLog(subject: subject)
  }

  /// Saves the log and ignores errors. A lost log only makes the daemon repeat some verification after a restart.
  package func save(_ log: VerificationLog, of group: String) async {
    try? await BlockingExecutor.run {
      try replaceFile(try file(of: group, Self.verified), with: JSONEncoder().encode(log))
    }
  }

  package func syncBase(of id: String) -> FileTree? { try? directories.syncBase(of: id) }

  /// The fingerprints of the files that the receiver already has; empty if its `token` does not match the stored index.
  package func sent(of group: String, token: UInt64?) async throws -> Set<UInt64> {
    let file = try file(of: group, Self.sent)
    let index = try await onOwnThread { self.unsaved.withLock { $0[group] } ?? SentIndex(file: file) }
    guard let index, let token, index.tokens.contains(token) else { return [] }
    return index.fingerprints
  }

  package func save(_ index: SentIndex, of group: String) async throws {
    let file = try file(of: group, Self.sent)
    try await BlockingExecutor.run {
      let isSaved = (try? index.write(to: file)) != nil
      if !isSaved { unlink(file) }
      unsaved.withLock { $0[group] = isSaved ? nil : index }
    }
  }

  package func removeIndexes(keeping kept: Set<String>) {
    unsaved.withLock { $0 = $0.filter { kept.contains($0.key) } }
    for suffix in [Self.sent, Self.verified] {
      for group in VolumeDirectories.ids(in: directories.root, suffix: suffix) where !kept.contains(group) {
        if let file = try? file(of: group, suffix) { unlink(file) }
      }
    }
  }

  /// Whether the file system of a replica is read-only or has shut down, so that it could not be promoted.
  package func isUnwritable(replicaOf group: String) async -> Bool {
    guard let directory = try? directory(of: group) else { return false }
    return await copies.isUnwritable(directory.path, ownFile: directory.manifestFile)
  }

  /// Saves the given files of a point-in-time copy by moving them to the trash, as `NAME-differed`. The next update of
  /// the copy would otherwise overwrite them.
  package func keep(_ entries: [Data], of copy: OriginalData) async throws {
    var record = VolumeCopy(dataID: VolumeID.random().rawValue, name: "\(copy.name.pathNames.last ?? "")-differed")
    record.deletedAt = NodeTime.now.date
    try await directories.make(record.dataID, name: record.name) { data in
      for entry in entries {
        let name = String(decoding: entry.dropFirst(MirrorPass.topName.count), as: UTF8.self)
        guard fileType(of: copy.path + name) == S_IFREG else { continue }
        let target = FilePath(data + (name.isEmpty ? "/file" : name))
        try createDirectories(target.removingLastComponent().string, mode: 0o700)
        try checked(rename(copy.path + name, target.string))
      }
    }
    try await directories.trash.add(record)
  }

  /// Converts the raw errors of system calls, which this store's types throw, into errors for the user.
  package func explain(_ error: any Error) -> WarrenError {
    if let error = error as? WarrenError { return error }
    if error is CancellationError { return WarrenError(.unavailable, "the copy was interrupted; try again") }
    if error as? Errno == .noSpace || (error as? CocoaError)?.code == .fileWriteOutOfSpace {
      return WarrenError(.resourceExhausted, "no room in \(directories.root): the disk is full; free some space")
    }
    let reason = (error as? Errno)?.description ?? error.localizedDescription
    return WarrenError(.failedPrecondition, "cannot use \(directories.root); \(reason); check that disk")
  }

  private func file(of group: String, _ suffix: String) throws -> String { try directories.path(group) + suffix }
}
