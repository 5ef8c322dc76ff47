import ClusterModel
import NIOConcurrencyHelpers
import Restic
import VolumeStorage

/// The node's side of a restore. See `RestoreOperations`.
struct SnapshotRestorer: Sendable {
  private let agent: Agent
  private let data: RestoredData
  private let standbys: ReplicationReconciler?
  private let copies: DataCopier
  /// The data ids that are being restored. A new leader's call may arrive while the old leader's call is still running.
  private let busy = NIOLockedValueBox<Set<String>>([])

  private static let pollInterval = Duration.milliseconds(200)

  init(agent: Agent, directories: VolumeDirectories, copies: DataCopier, standbys: ReplicationReconciler?) {
    self.copies = copies
    self.standbys = standbys
    self.agent = agent
    data = RestoredData(directories: directories)
  }

  /// - Returns: the files that a partial fetch could not read.
  func fetch(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws -> [String] {
    guard case .backup(let snapshot, let access) = fetch.source else {
      try await stage(fetch) { try await takeFromTrash(fetch, into: $0) }
      return []
    }
    var unreadable: [String] = []
    try await stage(fetch) {
      unreadable = try await download(snapshot, from: Restic(access, .volumes), for: fetch, into: $0, report: report)
    }
    return unreadable
  }

  private func stage(_ fetch: SnapshotFetch, download: RestoredData.Download) async throws {
    if fetch.volume.path.isEmpty { return try await data.makeVolume(fetch, download: download) }
    try await exclusively(fetch.volume.dataID) {
      var writers: [String: String] = [:]
      for task in try await activeTasks() {
        for path in task.spec.writtenPaths + task.volumes.compactMap(\.hostPath) { writers[path] = task.serviceName }
      }
      try await data.stagePath(fetch, writers: writers, download: download)
    }
  }

  func switchPath(_ id: String, _ step: PathSwitchStep, now: Timestamp) async throws -> String {
    try await exclusively(id) {
      // Wait for stopping tasks that still write to the path. Managers treat a task as ended once its node is down.
      while step == .install, let path = try data.path(of: id),
        try await activeTasks(onlyUnwanted: true).contains(where: {
          $0.spec.writtenPaths.contains(where: path.overlaps)
        })
      {
        try await Task.sleep(for: Self.pollInterval)
      }
      return try await data.switchPath(id, step, now: now)
    }
  }

  private func takeFromTrash(_ fetch: SnapshotFetch, into directory: String) async throws {
    try await data.takeFromTrash(fetch, into: directory) { size in
      guard let disk = DiskSpace(of: directory),
        case let room = Int64(clamping: disk.freeBytes) - Self.reserve(of: disk),
        size > room
      else { return }
      throw WarrenError(
        .resourceExhausted,
        "it needs \(ByteCount.text(size)) beside the present data, and that disk has room for "
          + "\(ByteCount.text(max(room, 0))); free some space")
    }
  }

  /// The disk space that a restore leaves free for the running services.
  private static func reserve(of disk: DiskSpace?) -> Int64 { Int64(min((disk?.totalBytes ?? 0) / 50, 256 << 20)) }

  /// Restores the snapshot into `directory`. Fails before the disk is full, because running services need space too.
  private func download(
    _ snapshot: BackupSnapshot, from restic: Restic, for fetch: SnapshotFetch, into directory: String,
    report: @escaping FetchReport
  ) async throws -> [String] {
    do {
      let disk = DiskSpace(of: directory)
      // A test restore must leave more space free. Otherwise it could push the disk below the low-space threshold, and
      // Warren would delete the trash and the standbys' copies just for a test.
      let reserve = fetch.isScratch ? Int64(min((disk?.totalBytes ?? 0) / 100 * 15, 10 << 30)) : Self.reserve(of: disk)
      let room: @Sendable () -> Int64 = { Int64(clamping: DiskSpace(of: directory)?.freeBytes ?? .max) - reserve }
      let (total, holesAdvice) = try await need(of: snapshot, isPartial: fetch.isPartial, in: restic, room: room())
      if total > room() { await copies.removeIdleCopies() }
      if total > room(), !fetch.isScratch { await standbys?.giveWay(toBytes: total) }
      let before = max(room(), 0)
      let full = WarrenError(
        .resourceExhausted,
        "it needs \(ByteCount.text(total)) beside the present data, and the disk has room for "
          + "\(ByteCount.text(before)); free some space (see: warren volume list --deleted)"
          + (fetch.isScratch ? "" : ", or use --node") + holesAdvice
          + (fetch.isPartial ? "; a snapshot that is marked as damaged needs up to twice that" : ""))
      guard total <= before else { throw full }
      return try await withCancellation(
        when: {
          while case let left = room(), left >= 0 {
            try await report(min(max(before - left, 0), total), total)
            try await Task.sleep(for: Self.pollInterval)
          }
          return full
        },
        { try await restic.restore(snapshot, into: directory, isPartial: fetch.isPartial) })
    } catch let error as WarrenError where [.unavailable, .conflict].contains(error.code) {
      // Use another code: the leader takes `unavailable` and `conflict` to mean a lost session, and would retry.
      throw WarrenError(.failedPrecondition, error.message)
    }
  }

  /// Returns the disk space that the snapshot's files need, and advice to append to an error about lack of space.
  private func need(
    of snapshot: BackupSnapshot, isPartial: Bool, in restic: Restic, room: Int64
  ) async throws -> (bytes: Int64, advice: String) {
    var size: Int64?
    do { size = max(try await restic.size(of: snapshot), 0) } catch let error as WarrenError {
      // restic cannot compute the size of a snapshot with a damaged directory.
      guard isPartial, error.code == .dataLoss else { throw error }
    }
    if let size, size <= room { return (size, "") }
    let listed = try await restic.listing().snapshots.first { $0.id == snapshot.id }
    guard let allocated = listed?.allocatedBytes, allocated >= 0, allocated < size ?? .max else {
      return (size ?? 0, "")
    }
    guard let size, try await !restic.restoresHoles() else { return (allocated, "") }
    return (size, "; with restic 0.15 or later, its sparse files would need only \(ByteCount.text(allocated))")
  }

  private func activeTasks(onlyUnwanted: Bool = false) async throws -> [ClusterTask] {
    while await !agent.hasRecovered { try await Task.sleep(for: Self.pollInterval) }
    return await agent.activeTasks(onlyUnwanted: onlyUnwanted)
  }

  private func exclusively<Value>(_ id: String, _ body: () async throws -> Value) async throws -> Value {
    while !busy.withLockedValue({ $0.insert(id).inserted }) { try await Task.sleep(for: Self.pollInterval) }
    defer { busy.withLockedValue { _ = $0.remove(id) } }
    return try await body()
  }
}

extension Agent {
  fileprivate func activeTasks(onlyUnwanted: Bool) -> [ClusterTask] {
    let active = supervisors.values.filter { supervisor in
      let status = outbox.latest(of: supervisor.id)
      return status?.isStopped != true && status?.state.isTerminal != true
    }
    return active.filter { !onlyUnwanted || $0.isUnwanted && $0.container != nil }.map(\.firstTask)
  }
}
