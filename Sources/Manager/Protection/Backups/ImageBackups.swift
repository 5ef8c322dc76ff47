package import ClusterModel
package import ClusterStore
import ManagerCore
import Restic

/// Backs up the built and loaded images that services use, to the cluster-state repository, which workers cannot write.
package enum ImageBackups {
  private static let fileName = "image.tar"

  /// The images that the destination covers, sorted by name.
  static func images(for destination: BackupDestination, in view: StoreView) -> [ImageRecord] {
    let services = view.services.filter { !$0.deleting && ["", $0.spec.project].contains(destination.stack) }
    return services.compactMap(view.imageRecord(of:)).distinct(by: \.id).sorted(on: \.id)
  }

  /// The key of the image's backup record. It includes a digest, so that a different image under the same name is
  /// backed up again.
  static func subject(of image: ImageRecord) -> String {
    "\(BackupRecord.imagePrefix)\(image.id) \(image.digests.min()?.suffix(12) ?? "")"
  }

  /// The destinations that have the image.
  package static func sources(of image: ImageRecord, in view: StoreView) -> [BackupDestination] {
    view.backupDestinations.sorted(on: \.name).filter {
      !view.backupRecord(subject(of: image), at: $0.id).snapshotID.isEmpty
    }
  }

  /// Saves the images that the repository lacks.
  /// - Parameter rereadsAll: also saves the images that the repository already has, if a node still has them.
  static func save(
    to destination: BackupDestination, rereadsAll: Bool, _ context: BackupContext
  ) async throws -> [BackupRecord] {
    let images = images(for: destination, in: context.store.view)
    if images.isEmpty { return [] }
    try await context.store.update { try BackupRecords.alignBackups(in: &$0) }
    let restic = try context.restic(.cluster, of: destination)
    let present = Set(try await restic.listing().snapshots.filter { !$0.isDamaged }.map(\.id))
    var records: [BackupRecord] = []
    for image in images {
      let record = try await context.attempt(subject(of: image), at: destination) { record in
        if present.contains(record.snapshotID), !rereadsAll { return }
        let cluster = context.store.view.cluster?.id ?? ""
        let snapshot = BackupSnapshot(
          name: image.id.rawValue, kind: .image, cluster: cluster, time: context.store.now())
        do {
          let saved = try await restic.backUp(
            from: { try await context.exportImage(image, $0) }, named: fileName, as: snapshot)
          record.snapshotID = saved.id
          record.sizeBytes = saved.sizeBytes
        } catch is WarrenError where present.contains(record.snapshotID) {
          // Saving again failed, so keep the earlier snapshot. If the repair marks it damaged, the next backup fails.
        }
      }
      records.append(record)
    }
    return records
  }

  /// Streams the image's archive from the backup to `write`.
  package static func read(
    _ image: ImageRecord, from destination: BackupDestination, _ context: BackupContext,
    to write: @escaping ArchiveWriter
  ) async throws {
    var snapshot = BackupSnapshot(name: image.id.rawValue, kind: .image, cluster: "", time: .epoch)
    snapshot.id = context.store.view.backupRecord(subject(of: image), at: destination.id).snapshotID
    snapshot.top = fileName
    var restic = try context.restic(.cluster, of: destination)
    restic.bandwidth = 0
    do { try await restic.dump(snapshot, to: write) } catch let error as WarrenError {
      guard let damage = error.cause as? RepositoryDamage else { throw error }
      if (try? await restic.listing().damaged.contains(snapshot.id)) != true {
        try? await context.noteDamage("\(error)", at: destination)
      }
      // A repair can rebuild a damaged index, but cannot replace the data of an image that no node has.
      if damage.concernsIndex { throw error }
      throw WarrenError(
        .dataLoss, "its backup in \(destination.name) is damaged; load or build it again", cause: damage)
    }
  }
}

extension BackupRecord {
  /// The image's name for messages, such as `image web:1`; nil for other subjects.
  var imageName: String? { subject.hasPrefix(Self.imagePrefix) ? String(subject.dropLast(13)) : nil }
}
