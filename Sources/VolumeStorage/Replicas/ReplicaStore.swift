package import ClusterModel
import FileCopy
import Foundation
import Synchronization
import SystemPackage

/// What a node keeps for standbys and moves: replicas (`GROUP.replica/`), and what it has sent (`GROUP.sent`).
///
/// Replicas are beside the volumes, so that a promotion is a rename.
package final class ReplicaStore: Sendable {
  private let directories: VolumeDirectories
  private let copies: CopyStore
  /// The indexes that a full disk did not take. That is when a volume has to move.
  private let unsaved = Mutex<[String: SentIndex]>([:])

  package init(directories: VolumeDirectories, copies: CopyStore) {
    self.directories = directories
    self.copies = copies
  }

  package var replicaGroups: [String] { VolumeDirectories.ids(in: directories.root, suffix: ".replica") }

  package func directory(of group: String) throws -> ReplicaDirectory {
    ReplicaDirectory(path: "\(try directories.path(group)).replica", directories: directories, copies: copies)
  }

  package func syncBase(of id: String) -> FileTree? { try? directories.syncBase(of: id) }

  /// The fingerprints of the files that a receiver with this token has.
  package func sent(of group: String, token: UInt64?) async throws -> Set<UInt64> {
    let file = try indexFile(of: group)
    let index = try await onOwnThread { self.unsaved.withLock { $0[group] } ?? SentIndex(file: file) }
    guard let index, let token, index.tokens.contains(token) else { return [] }
    return index.fingerprints
  }

  package func save(_ index: SentIndex, of group: String) async throws {
    let file = try indexFile(of: group)
    try await BlockingExecutor.run {
      let isSaved = (try? index.write(to: file)) != nil
      if !isSaved { unlink(file) }
      unsaved.withLock { $0[group] = isSaved ? nil : index }
    }
  }

  package func removeIndexes(keeping kept: Set<String>) {
    unsaved.withLock { $0 = $0.filter { kept.contains($0.key) } }
    for group in VolumeDirectories.ids(in: directories.root, suffix: ".sent") where !kept.contains(group) {
      if let file = try? indexFile(of: group) { unlink(file) }
    }
  }

  /// For the errors of system calls, which the types of this store pass on as they are.
  package func explain(_ error: any Error) -> WarrenError {
    if let error = error as? WarrenError { return error }
    if error is CancellationError { return WarrenError(.unavailable, "the copy was interrupted; try again") }
    if error as? Errno == .noSpace || (error as? CocoaError)?.code == .fileWriteOutOfSpace {
      return WarrenError(.resourceExhausted, "no room in \(directories.root): the disk is full; free some space")
    }
    let reason = (error as? Errno)?.description ?? error.localizedDescription
    return WarrenError(.failedPrecondition, "cannot use \(directories.root); \(reason); check that disk")
  }

  private func indexFile(of group: String) throws -> String { "\(try directories.path(group)).sent" }
}
