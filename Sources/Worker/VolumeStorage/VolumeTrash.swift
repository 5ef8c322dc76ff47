package import ClusterModel
import Foundation

/// A node's deleted volumes. Deleting a volume renames `ID/` to `ID.trash/`, and restoring it renames it back.
package struct VolumeTrash: Sendable {
  package struct Entry: Equatable, Sendable {
    package var volume: VolumeCopy
    /// How long the daemon has run since the volume was deleted. Downtime does not count.
    package var age: Duration

    package init(_ volume: VolumeCopy, age: Duration) {
      self.volume = volume
      self.age = age
    }
  }

  private static let suffix = ".trash"

  let directories: VolumeDirectories

  package var root: String { directories.root }

  func path(_ id: String) throws(WarrenError) -> String { try directories.path(id) + Self.suffix }
  func contains(_ id: String) -> Bool { (try? path(id)).map { access("\($0)/data", F_OK) == 0 } ?? false }

  package var ids: [String] { VolumeDirectories.ids(in: root, suffix: Self.suffix).filter(contains).sorted() }

  package func entry(_ id: String) -> Entry? {
    guard contains(id), let path = try? path(id) else { return nil }
    var entry = Entry(VolumeDirectories.describe(id, at: path), age: Self.age(at: path) ?? .zero)
    if entry.volume.deletedAt == nil {
      // The deletion time is missing (damaged record or full disk). Estimate it as the directory's mtime minus the age.
      let changed = (try? FileManager.default.attributesOfItem(atPath: path))?[.modificationDate] as? Date
      entry.volume.deletedAt = Timestamp(seconds: Int64((changed ?? .now).timeIntervalSince1970)) + (.zero - entry.age)
    }
    return entry
  }

  package func list(withSizes: Bool) async -> [VolumeCopy] {
    let copies = ids.compactMap { entry($0)?.volume }
    return withSizes ? await directories.measure(copies, suffix: Self.suffix) : copies
  }

  /// Durably moves a volume to the trash. This works on a full disk too, except that `record.json` is then not updated.
  package func add(_ volume: VolumeCopy) async throws {
    let id = volume.dataID
    let live = try directories.path(id)
    if directories.exists(id) {
      var record = StoredRecord(volume)
      record.noteUse(at: VolumeDirectories.describe(id, at: live).usedAt)
      await directories.update(id) { [record] in $0 = record }
      // Reset the age, in case the volume has been in the trash before.
      unlink("\(live)/age")
      utimes(live, nil)
      try move(live, to: try path(id))
    }
    guard contains(id) else {
      throw WarrenError(.notFound, "the data of volume \(volume.name) is not in \(root) on its node; check that disk")
    }
    try await VolumeDirectories.sync([root])
  }

  /// Durably moves a volume out of the trash.
  package func restore(_ id: String) async throws {
    if !directories.exists(id) { try move(try path(id), to: try directories.path(id)) }
    guard directories.exists(id) else {
      throw WarrenError(.notFound, "the trash of its node no longer has \(id); see: warren volume list --deleted")
    }
    try await VolumeDirectories.sync([root])
    await directories.update(id) {
      $0.deletedAt = nil
      $0.isExpendable = nil
    }
  }

  /// Deletes a volume from the trash for good, unless it has been restored. The space is free when this returns.
  package func purge(_ id: String) async throws {
    guard try await directories.discard(try path(id)) else { return }
    unlink("\(try directories.path(id)).filling")
    // XFS and Btrfs free blocks in the background. Sync, so that the caller sees the freed space when it decides
    // whether to purge more.
    try await VolumeDirectories.syncFileSystem(of: root)
  }

  /// Adds `elapsed` to each entry's age. An entry without an age was trashed during that interval, and gets age zero.
  package func advanceAges(by elapsed: Duration) async {
    for path in ids.compactMap({ try? path($0) }) {
      let age = Self.age(at: path).map { $0 + elapsed } ?? .zero
      // If this fails, the entry is kept longer.
      try? await onOwnThread { try replaceFile("\(path)/age", with: Data("\(age.components.seconds)".utf8)) }
    }
  }

  /// Advice to append to an error about a full disk; nil when emptying the trash would not help.
  func advice() async -> String? {
    let copies = await list(withSizes: true).filter { !$0.isEmpty }
    guard let largest = copies.max(by: { $0.sizeBytes ?? 0 < $1.sizeBytes ?? 0 }) else { return nil }
    let bytes = copies.compactMap(\.sizeBytes).reduce(0, +)
    return "its trash holds \(bytes > 0 ? ByteCount.text(bytes) : "data") (see: warren volume list --deleted); "
      + "'warren volume delete --now \(largest.dataID)\(VolumeCopy.idSuffix)' frees the space of \(largest.name)"
  }

  private static func age(at path: String) -> Duration? {
    let text = try? String(contentsOfFile: "\(path)/age", encoding: .utf8)
    return text.flatMap { UInt32($0.filter { !$0.isNewline }) }.map { .seconds($0) }
  }

  /// Renames a directory. A missing source is no error, because a concurrent call may have moved it.
  private func move(_ source: String, to target: String) throws {
    if rename(source, target) == 0 || errno == ENOENT { return }
    let reason = String(cString: strerror(errno))
    throw WarrenError(.failedPrecondition, "cannot rename \(source) to \(target); \(reason); check that disk")
  }
}
