package import ClusterModel
import Foundation
import SystemPackage

/// See `VolumeOperations`.
extension VolumeDirectories {
  package func syncFiles(_ sync: FileSync, contents: ArchiveSource) async throws -> FileSyncReport {
    try sync.validate()
    let volume = try synced(sync.dataID)
    do {
      if sync.isDryRun { return try await onOwnThread { try volume.plan(sync).report } }
      let bytes = Data(try await sync.receive(contents))
      // Ignore cancellation: once files are being replaced, the lock must be held to the end.
      return try await Task { try await apply(sync, bytes, to: volume) }.value
    } catch let error where !(error is WarrenError || error is CancellationError) {
      let reason = (error as? Errno)?.description ?? error.localizedDescription
      throw WarrenError(.failedPrecondition, "cannot update \(volume.path) on its node; \(reason)", cause: error)
    }
  }

  package func syncBase(of id: String) throws -> FileTree? { try synced(id).base }

  package func setSyncBase(_ base: FileTree, of id: String) async throws {
    let volume = try synced(id)
    try await onOwnThread { try volume.setBase(base) }
  }

  private func synced(_ id: String) throws(WarrenError) -> SyncedVolume {
    if exists(id) { return SyncedVolume(path: try path(id)) }
    throw WarrenError(.dataLoss, "the volume's data is missing on its node; see: warren volume list")
  }

  private func apply(_ sync: FileSync, _ contents: Data, to volume: SyncedVolume) async throws -> FileSyncReport {
    let lock = try checked(open(volume.path, O_RDONLY | O_CLOEXEC))
    defer { close(lock) }
    guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
      throw WarrenError(.conflict, "another deploy is sending files to the volume; deploy again")
    }
    // Unlock explicitly. A child process being spawned shares the descriptor until its exec, so closing is not enough.
    defer { flock(lock, LOCK_UN) }
    defer { volume.discardStaged() }
    let staged = try await onOwnThread { try volume.stage(sync, contents) }
    // Compare files after the slow staging step, so that a container has little time to change one before the sync.
    let plan = try await onOwnThread { try volume.plan(sync) }
    guard plan.report.written.allSatisfy({ sync.files[$0]?.kind != .file || staged[$0] != nil }),
      sync.isExclusive || !plan.report.replacesDatabase
    else { throw WarrenError(.conflict, "the volume changed while it was compared; deploy again") }
    if !plan.saved.isEmpty {
      try await make(sync.displaced.dataID, name: sync.displaced.name) { directory in
        try await onOwnThread { try volume.save(plan.saved, in: directory) }
      }
    }
    try await onOwnThread { try volume.apply(plan, of: sync, staged: staged) }
    return plan.report
  }
}
