import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import Orchestration
import Restic
import VolumeStorage

/// One run of a backup plan. It records a result in the `BackupLedger` for each item of the plan.
///
/// Each run of restic derives its key, which costs more than the backup of a small volume. So restic runs once for each
/// item, and a fixed number of times for the whole job.
struct BackupJob: Sendable {
  private typealias Item = BackupPlan.Item

  private struct Upload {
    let item: Item
    let claim: Restic.Upload
    let frozenFor: Duration
    let warning: String
  }

  /// The time limit of a dump command. Without it, a hung command would block the node's other backups forever.
  private static let dumpTimeout = Duration.seconds(12 * 3600)
  /// The size up to which data is saved without a backup setting.
  private static let implicitLimit: Int64 = 20 << 30

  let plan: BackupPlan
  var restic: Restic
  let copies: any DataCopying
  let ledger: BackupLedger
  let now: @Sendable () -> Timestamp
  let progress: @Sendable (BackupProgress) -> Void
  /// The last good snapshot of each volume, by the volume's id.
  var parents: [VolumeID: BackupSnapshot] = [:]
  /// Where the shares and devices of the current moment are mounted.
  var mountPoints: [VolumeID: String] = [:]
  private let uploads = NIOLockedValueBox<[Upload]>([])

  mutating func run() async {
    let start = now()
    for item in plan.items {
      await ledger.update(plan.blankRecord(of: item)) {
        $0.attemptedAt = start
        $0.isRunning = true
        $0.damage = nil
      }
    }
    report("opening the repository", of: plan.items)
    // Check the repository first, so that no container is frozen for a backup that cannot be stored.
    do {
      try await restic.openForUploads()
      parents = try await findParents()
    } catch { return await fail(plan.items, error) }
    for moment in plan.moments {
      var admitted: [(item: Item, bytes: Int64)] = []
      for item in moment {
        do {
          if item.volume.needsMount { mountPoints[item.volume.id] = try await copies.mount(item.volume, for: plan.id) }
          if let bytes = try await admit(item) { admitted.append((item, bytes)) }
        } catch { await fail([item], Self.offeringOptOut(of: item, error)) }
      }
      await save(moment: admitted.sorted { $0.bytes < $1.bytes }.map(\.item))
      for point in mountPoints.values { await copies.unmount(point) }
      mountPoints = [:]
    }
    await confirm(uploads.withLockedValue { $0 })
  }

  /// Finds the items' last good snapshots that the repository still has, and that are not damaged.
  private func findParents() async throws -> [VolumeID: BackupSnapshot] {
    let records = await ledger.records
    let last = Set(plan.items.compactMap { records[plan.blankRecord(of: $0).id]?.snapshotID }.filter { !$0.isEmpty })
    if plan.rereadsAll || last.isEmpty { return [:] }
    let listing = try await restic.listing()
    // Without a given parent, restic reads all snapshots itself, and reports an unreadable one as damage.
    guard listing.unreadable.isEmpty else { return [:] }
    var parents: [VolumeID: BackupSnapshot] = [:]
    for snapshot in listing.snapshots where last.contains(snapshot.id) && !snapshot.isDamaged {
      if let volume = snapshot.volumeID { parents[volume] = snapshot }
    }
    return parents
  }

  /// The item's parent snapshot. A snapshot of another kind has other files, so it cannot be the parent.
  private func parent(of item: Item, kind: BackupSnapshot.Kind) -> BackupSnapshot? {
    parents[item.volume.id].flatMap { $0.kind == kind ? $0 : nil }
  }

  /// Records the uploads as successful, after checking that the repository lists them, and that every pack in its index
  /// exists.
  private func confirm(_ uploads: [Upload]) async {
    if uploads.isEmpty { return }
    report("checking the repository", of: uploads.map(\.item))
    do {
      let results = try await restic.confirm(all: uploads.map(\.claim))
      try await restic.requireIndexedPacks()
      for (upload, result) in zip(uploads, results) {
        switch result {
        case .success(let saved): await succeed(upload, as: saved)
        case .failure(let error): await fail([upload.item], error)
        }
      }
    } catch { await fail(uploads.map(\.item), error) }
  }

  private func succeed(_ upload: Upload, as saved: Restic.Saved) async {
    let sharesDisk = try? await copies.withLiveData(of: data(of: upload.item)) { restic.sharesDisk(with: $0) }
    let record = await ledger.update(plan.blankRecord(of: upload.item)) {
      $0.succeed(at: upload.claim.snapshot.time)
      $0.snapshotID = saved.id
      $0.sizeBytes = saved.sizeBytes
      $0.frozenFor = upload.frozenFor
      $0.sharesDisk = sharesDisk == true
      $0.warning = upload.warning
      $0.lastDataAt = saved.lastDataAt
    }
    progress(BackupProgress(upload.item.volume.backupName, result: record))
  }

  /// Checks an item before anything is copied.
  /// - Returns: its size, which is measured only if it is implicit; nil if this has recorded its result already.
  private func admit(_ item: Item) async throws -> Int64? {
    let volume = item.volume
    if await holdsRepository(item) {
      if item.isImplicit { return await skip(item) { $0.exclude(because: "it holds the repository") } }
      let advice = "move the repository, or opt out with '\(volume.backupCommand("--no-backup"))'"
      throw WarrenError(.failedPrecondition, "\(volume.backupName) contains the repository; \(advice)")
    }
    guard item.isImplicit else { return 0 }
    switch try await copies.extent(of: data(of: item), limit: Self.implicitLimit) {
    case .special: return await skip(item) { $0.exclude(because: "it is a socket, a pipe or a device") }
    case .ownState: return await skip(item) { $0.exclude(because: "it holds Warren's own state") }
    case .files(let bytes) where bytes <= Self.implicitLimit: return bytes
    case .files:
      let problem = "it has more than \(ByteCount.text(Self.implicitLimit)), and no backup setting"
      return await skip(item) {
        $0.fail("\(problem); \(volume.backupChoices(withCopy: true))")
        // A retry would not help, and would copy the rest of its moment again.
        BackupTiming.skipRetries(of: &$0)
      }
    }
  }

  private func skip(_ item: Item, _ result: @Sendable (inout BackupRecord) -> Void) async -> Int64? {
    progress(BackupProgress(item.volume.backupName, result: await ledger.update(plan.blankRecord(of: item), result)))
    return nil
  }

  /// Whether every backup of the item would include the earlier backups. Only the node can follow symbolic links.
  private func holdsRepository(_ item: Item) async -> Bool {
    guard restic.repository.hasPrefix("/"), item.volume.hostPath != nil, item.policy.method != .command else {
      return false
    }
    let repository = URL(filePath: restic.repository).resolvingSymlinksInPath().path
    return (try? await copies.withLiveData(of: data(of: item)) { repository.isWithin($0) }) == true
  }

  /// Saves the items from one copy. While that fails, it gives up the largest optional item, so that such an item never
  /// costs the others their backup.
  /// - Parameter moment: sorted by size.
  private func save(moment: [Item]) async {
    var rest = plan
    rest.items = moment
    while let index = rest.items.lastIndex(where: \.isOptional) {
      do { return try await save(rest.items) } catch {
        let item = rest.items.remove(at: index)
        await fail([item], Self.offeringOptOut(of: item, error))
      }
    }
    for group in rest.groups {
      do {
        do { try await save(group) } catch let error as WarrenError where error.code == .resourceExhausted {
          // The kept copies of other data may have taken the room.
          await copies.removeIdleCopies()
          try await save(group)
        }
      } catch { await fail(group, error) }
    }
  }

  private static func offeringOptOut(of item: Item, _ error: any Error) -> any Error {
    guard item.isOptional, let error = error as? WarrenError else { return error }
    let advice = "to leave it out, set 'backup: false', or run: \(item.volume.backupCommand("--no-backup"))"
    return WarrenError(error.code, "\(error.message); \(advice)")
  }

  private func data(of item: Item) -> CopiedData {
    var data = CopiedData(item.volume)
    data.mountPoint = mountPoints[item.volume.id]
    return data
  }

  /// Backs up one group of items. A group has a single item unless its backup method is `copy`.
  private func save(_ group: [Item]) async throws {
    try Task.checkCancellation()
    if let busy = group.first(where: \.isInTransit) {
      throw WarrenError(.conflict, "volume \(busy.volume.name) is being moved or replaced; try again afterwards")
    }
    guard let item = group.first else { return }
    switch item.policy.method {
    case .off, .copy: try await copy(group)
    case .live:
      try await copies.withLiveData(of: data(of: item)) { await upload($0, of: item, as: snapshot(.live, now())) }
    case .command: try await dump(item)
    }
  }

  private func copy(_ group: [Item]) async throws {
    report("copying", of: group)
    let since = lastUpload(of: group)
    let limit = plan.destination.maxFreeze
    try await copies.withCopy(of: group.map(data), maxFreeze: limit, comparingSince: since) { copy in
      var shared = snapshot(.copy, copy.takenAt)
      shared.members = group.count
      for item in group {
        guard let path = copy.paths[item.volume.dataID] else {
          throw WarrenError(.internalError, "\(item.volume.name) was not copied; this is a bug in warren; report it")
        }
        await upload(path, of: item, as: shared, frozenFor: copy.frozenFor)
      }
    }
  }

  /// The time of the group's oldest parent snapshot, or nil if restic may read all files. restic reads only the files
  /// that changed since the parent snapshot, so only files copied after this time need to be compared with the
  /// original.
  private func lastUpload(of group: [Item]) -> Timestamp? {
    let times = group.compactMap { parent(of: $0, kind: .copy)?.time }
    return times.count == group.count ? times.min() : nil
  }

  /// Returns a warning if a restore would not fit on the disk, because this node's restic cannot restore sparse files.
  private func holesWarning(about claim: Restic.Upload, at path: String) async -> String {
    guard let allocated = claim.snapshot.allocatedBytes, let free = DiskSpace(of: path)?.freeBytes,
      claim.sizeBytes / 2 > allocated, claim.sizeBytes > free, (try? await restic.restoresHoles()) == false
    else { return "" }
    return "to restore its sparse files, this node's restic needs \(ByteCount.text(claim.sizeBytes)), which the disk "
      + "does not have; install restic 0.15 or later"
  }

  private func dump(_ item: Item) async throws {
    report("running its command", of: [item])
    let shared = snapshot(.dump, now())
    let service = item.service.isEmpty ? nil : item.service
    do {
      try await withDeadline(Self.dumpTimeout) {
        try await copies.withDump(of: data(of: item), command: item.policy.command, service: service) {
          await upload($0, of: item, as: shared)
        }
      }
    } catch let error as WarrenError where error.code == .notFound {
      // The dump needs a running task, and there is none. So nothing is writing to the files, and a copy is safe.
      try await copy([item])
    } catch is DeadlineExceeded {
      throw WarrenError(.deadlineExceeded, "the backup command did not end within 12 hours; try it with 'service exec'")
    }
  }

  /// Returns the metadata that all snapshots of one point in time share.
  private func snapshot(_ kind: BackupSnapshot.Kind, _ time: Timestamp) -> BackupSnapshot {
    var snapshot = BackupSnapshot(name: "", kind: kind, cluster: plan.cluster, time: time)
    snapshot.generation = plan.generation
    snapshot.moment = Identifier<BackupSnapshot>.random().rawValue
    return snapshot
  }

  private func upload(_ path: String, of item: Item, as shared: BackupSnapshot, frozenFor: Duration = .zero) async {
    let name = item.volume.backupName
    var snapshot = shared
    snapshot.name = name
    snapshot.volume = item.volume
    snapshot.stack = item.stack
    snapshot.isEmpty = (try? await DiskUsage.isEmpty(path)) == true
    snapshot.allocatedBytes = try? await DiskUsage.bytes(of: path)
    report("uploading", of: [item])
    let known = parent(of: item, kind: snapshot.kind).map { Restic.Parent.snapshot(id: $0.id) }
    do {
      let claim = try await restic.upload(path, as: snapshot, parent: plan.rereadsAll ? .ignored : known ?? .latest) {
        done, total in
        var step = BackupProgress(name, step: "uploading")
        step.doneBytes = done
        step.totalBytes = total
        progress(step)
      }
      let warning = await holesWarning(about: claim, at: path)
      let upload = Upload(item: item, claim: claim, frozenFor: frozenFor, warning: warning)
      uploads.withLockedValue { $0.append(upload) }
    } catch {
      await fail([item], error)
    }
  }

  private func fail(_ items: [Item], _ error: any Error) async {
    let incomplete = error as? Restic.Incomplete
    let reason = error is CancellationError ? BackupLedger.interruption : incomplete?.message ?? "\(error)"
    let isDamage = (error as? WarrenError)?.cause is RepositoryDamage
    let damage = isDamage ? BackupDamage(reason.clipped(toBytes: 400), foundAt: now()) : nil
    for item in items {
      let record = await ledger.update(plan.blankRecord(of: item)) {
        $0.fail(reason, isIncomplete: incomplete != nil)
        $0.damage = damage
      }
      progress(BackupProgress(item.volume.backupName, result: record))
    }
  }

  private func report(_ step: String, of items: [Item]) {
    for item in items { progress(BackupProgress(item.volume.backupName, step: step)) }
  }
}
