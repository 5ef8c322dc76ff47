package import ClusterModel
import FileCopy
import Foundation
import SystemPackage

extension ReplicaDirectory {
  private var promotedFile: String { "\(path)/promoted.json" }

  /// Turns the standby's copies into live volumes by renaming their directories. The result is durable when this
  /// returns. After a crash, the next call completes the promotion.
  /// - Parameter allowsEmpty: whether to create empty directories for volumes that the copy lacks.
  package func promote(_ promotion: ReplicaPromotion, allowsEmpty: Bool, now: NodeTime) async throws -> Replica {
    try await finishPromotion()
    let ids = promotion.volumes.mapValues(\.dataID)
    if let done = ReplicaManifest.read(promotedFile), let copy = done.copy, done.promotedIDs == ids,
      ids.values.allSatisfy(directories.exists)
    {
      return copy.replica(at: now)
    }
    let names = promotion.volumes.values.map(\.name).sorted().joined(separator: ", ")
    guard let copy = manifest.copy, copy.contents.epoch == promotion.epoch,
      ids.keys.contains(where: copy.contents.members.keys.contains),
      allowsEmpty || ids.keys.allSatisfy(copy.contents.members.keys.contains)
    else {
      throw WarrenError(
        .failedPrecondition, "the node has no full copy of the present data of \(names); see: warren volume list")
    }
    for id in ids.values where access(try directories.path(id), F_OK) == 0 {
      throw WarrenError(.alreadyExists, "the node already has a volume \(id); try again")
    }
    // Any volume that is not being promoted goes to the trash instead of being deleted. If the volume was deleted or
    // restored while its primary node was down, this may be the only copy of its data.
    try await move(to: Self.trashRecords(of: copy.contents, now: now).merging(promotion.volumes) { $1 })
    return copy.replica(at: now)
  }

  /// Removes this directory. A complete standby copy goes to the trash, because it may be the last copy of the data.
  package func retire(now: NodeTime) async throws {
    if access(manifestFile, F_OK) == 0, ReplicaManifest.read(manifestFile) == nil {
      throw WarrenError(.dataLoss, "cannot read \(manifestFile); delete its directory if you do not need the data")
    }
    try await finishPromotion()
    if let contents = manifest.copy?.contents, !contents.isTemporary, !hasPromoted(epoch: contents.epoch) {
      try await move(to: Self.trashRecords(of: contents, now: now))
    }
    try await directories.discard(path)
  }

  /// The volumes and paths in `old` that the new copy omits or replaces. They go to the trash, because the primary may
  /// have lost their data by accident.
  func replaced(
    of old: ReplicaManifest.Copy?, by contents: ReplicaContents, now: NodeTime
  ) -> ReplicaManifest.Replaced? {
    guard var copy = old, copy.trees.contains(.spare), !hasPromoted(epoch: copy.contents.epoch) else { return nil }
    copy.contents = copy.contents.replaced(by: contents)
    copy.trees = [.spare]
    if copy.contents.members.isEmpty { return nil }
    return .init(copy: copy, targets: Self.trashRecords(of: copy.contents, now: now).mapValues { .init($0) })
  }

  static func trashing(_ sound: ReplicaManifest.Copy, now: NodeTime) -> ReplicaManifest.Replaced {
    .init(copy: sound, targets: trashRecords(of: sound.contents, "sound", now: now).mapValues { .init($0) })
  }

  /// Frees the spare tree for a failover. A sound copy that differs from the newest goes to the trash.
  func releaseSoundCopy() async throws {
    try await trashReplaced()
    var manifest = manifest
    guard let kept = manifest.sound?.kept else { return }
    if manifest.copy?.soundAt != nil { manifest.replaced = Self.trashing(kept, now: .now) }
    manifest.sound?.forget()
    try await save(manifest)
    try await trashReplaced()
  }

  func trashReplaced() async throws {
    var manifest = manifest
    guard let replaced = manifest.replaced.take() else { return }
    let staying = manifest.copy?.contents.idsWithData ?? []
    try await BlockingExecutor.run {
      for (id, target) in replaced.targets {
        // Ignore missing data: a run that crashed may have moved it to the trash, which may since have been purged.
        do {
          try install(id, of: replaced.copy, as: target, withSyncBase: !staying.contains(id))
        } catch Errno.noSuchFileOrDirectory {}
      }
      try VolumeDirectories.syncBlocking([directories.root])
    }
    try await save(manifest)
  }

  func finishPromotion() async throws {
    try await trashReplaced()
    let manifest = manifest
    guard let targets = manifest.targets, let copy = manifest.copy else { return }
    try await BlockingExecutor.run {
      for (id, target) in targets { try install(id, of: copy, as: target) }
      try VolumeDirectories.syncBlocking([directories.root])
      try Errno.check(rename(manifestFile, promotedFile))
      try VolumeDirectories.syncBlocking([path])
    }
  }

  private static func trashRecords(of contents: ReplicaContents, _ suffix: Substring = "standby", now: NodeTime)
    -> [String: VolumeCopy]
  {
    contents.members.filter { $0.value.sizeBytes != nil }.mapValues { trashRecord(for: $0.name, suffix, now: now) }
  }

  static func trashRecord(for name: String, _ suffix: Substring, now: NodeTime) -> VolumeCopy {
    var volume = VolumeCopy(dataID: VolumeID.random().rawValue, name: Replica.trashName(of: name, suffix))
    volume.deletedAt = now.date
    return volume
  }

  /// Whether a copy of this epoch was promoted. A switchover's old primary may send another copy after the promotion.
  private func hasPromoted(epoch: UInt64) -> Bool {
    guard let done = ReplicaManifest.read(promotedFile), done.copy?.contents.epoch == epoch else { return false }
    return !done.promotedIDs.isEmpty && done.promotedIDs.values.allSatisfy(directories.exists)
  }

  private func move(to volumes: [String: VolumeCopy]) async throws {
    // Ignore a failure: a failover goes on even if the disk is too full to keep that copy.
    try? await releaseSoundCopy()
    var manifest = manifest
    guard let tree = manifest.copy?.trees.first else { return }
    // If the disk is full, delete the other tree to make room, because a full disk must not prevent a failover.
    if (try? CopyRoom(in: path).requireReserve()) == nil {
      try await prune(tree == .incoming ? .spare : .incoming, keeping: [])
    }
    manifest.targets = volumes.mapValues { .init($0) }
    try await save(manifest)
    try await finishPromotion()
  }

  /// Moves one copied volume or path to its final directory or to the trash. Safe to repeat after a crash. Blocks.
  private func install(
    _ id: String, of copy: ReplicaManifest.Copy, as target: ReplicaManifest.Target, withSyncBase: Bool = true
  ) throws {
    if directories.exists(target.dataID) || directories.trash.contains(target.dataID) { return }
    guard let tree = copy.trees.first else { throw Errno.invalidArgument }
    let member = copy.contents.members[id]
    let isDeleted = target.record.deletedAt != nil
    let final = try isDeleted ? directories.trash.path(target.dataID) : directories.path(target.dataID)
    let staged = "\(path)/\(target.dataID).staged"
    try Self.makeDirectory(staged)
    try replaceFile("\(staged)/name", with: Data(target.record.name.utf8))
    try target.record.write(to: "\(staged)/record.json")
    if withSyncBase, rename(try baseFile(of: id), "\(staged)/sent.json") != 0, errno != ENOENT {
      throw Errno(rawValue: errno)
    }
    var data = "\(staged)/data"
    if member?.sizeBytes == nil || copy.files.contains(id) {
      try Self.makeDirectory(data)
      try Errno.check(chmod(data, 0o755))
    }
    if let member, copy.files.contains(id) { data += "/\(member.baseName)" }
    if access(data, F_OK) != 0 { try Errno.check(rename("\(try directory(of: id, in: tree))/data", data)) }
    try VolumeDirectories.syncBlocking(["\(staged)/data", staged])
    try Errno.check(rename(staged, final))
  }
}
