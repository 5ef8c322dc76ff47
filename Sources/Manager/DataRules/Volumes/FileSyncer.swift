package import ClusterModel
package import ClusterStore
package import ManagerCore

/// Syncs a client's local file changes to the volume that holds a copy of the files. The volume's node does the work.
package struct FileSyncer: Sendable {
  package struct Outcome: Sendable {
    package var report: FileSyncReport
    /// Whether the sync has to stop the containers that use the volume.
    package var restartsUsers: Bool
    /// The id of the trash entry that keeps the files this sync overwrote or removed; empty if there were none.
    package var trashID = ""
    package var notes: [String] = []
  }

  private let store: ClusterStore
  private let copier: VolumeCopier

  package init(store: ClusterStore, copier: VolumeCopier) {
    self.store = store
    self.copier = copier
  }

  /// - Parameter term: the leader's Raft term.
  package func run(
    _ request: FileSync, contents: [UInt8], to volume: ClusterVolume, in term: UInt64
  ) async throws -> Outcome {
    let node = try operations(for: volume)
    var sync = request
    sync.dataID = volume.dataID
    sync.isDryRun = true
    sync.isExclusive = false
    let preview = try await node.syncFiles(sync) { _ in }
    var outcome = Outcome(report: preview, restartsUsers: needsRestart(for: preview, of: volume))
    if request.isDryRun { return outcome }
    sync.isDryRun = false
    sync.isExclusive = outcome.restartsUsers
    sync.displaced = VolumeCopy(dataID: VolumeID.random().rawValue, name: "\(volume.name)-replaced")
    if sync.isExclusive {
      try await store.withLockedVolumes("updated", in: term) {
        [try requireUnchanged(volume, in: $0)]
      } _: { _ in
        outcome.report = try await node.syncFiles(sync) { try await $0(contents) }
      }
    } else {
      outcome.report = try await node.syncFiles(sync) { try await $0(contents) }
    }
    if !outcome.report.displaced.isEmpty { await trash(sync.displaced, on: node, &outcome) }
    // Fail if the volume started to move during the sync, because the move may have copied the old files.
    if !sync.isExclusive { try requireUnchanged(volume, in: store.view) }
    return outcome
  }

  private func operations(for volume: ClusterVolume) throws -> any VolumeOperations {
    try volume.requireUnlocked()
    try volume.requireOwnData(toBe: "sent files")
    guard !volume.isPath, volume.hasData, let node = volume.nodeID else {
      throw WarrenError(.failedPrecondition, "\(volume.name) is not a volume with data; see: warren volume list")
    }
    return try copier.operations(on: node, for: volume.name)
  }

  /// Whether containers must restart to see the changes, as they must if a database or a file mount was replaced. A
  /// database keeps its files open, and a single-file mount keeps showing the old file.
  private func needsRestart(for report: FileSyncReport, of volume: ClusterVolume) -> Bool {
    let written = Set(report.written)
    let mounts = store.view.tasks(using: [volume]).flatMap(\.spec.namedVolumes)
    return report.replacesDatabase
      || mounts.contains { $0.source.lowercased() == volume.name.lowercased() && written.contains($0.subpath) }
  }

  @discardableResult
  private func requireUnchanged(_ volume: ClusterVolume, in view: StoreView) throws -> ClusterVolume {
    guard let current = view.volume(volume.id), current.dataID == volume.dataID, current.transfer == nil else {
      throw WarrenError(.conflict, "volume \(volume.name) was moved or replaced meanwhile; deploy again")
    }
    return current
  }

  private func trash(_ displaced: VolumeCopy, on node: any VolumeOperations, _ outcome: inout Outcome) async {
    var copy = displaced
    copy.deletedAt = store.now()
    do {
      try await node.trashVolume(copy)
      outcome.trashID = copy.dataID
    } catch {
      outcome.notes.append(
        "the cluster's versions are in the unknown volume \(copy.name); to use it: warren volume adopt \(copy.dataID)")
    }
  }
}

extension VolumeOperations {
  /// Copies the sync base (the state of the files at the last sync) to `target`. Errors are ignored: without a base,
  /// the next sync treats differences as conflicts.
  func copySyncBase(of data: String, to target: any VolumeOperations, as copy: String) async {
    if let base = try? await syncBase(of: data) { try? await target.setSyncBase(base, of: copy) }
  }
}
