package import ClusterModel
package import Containerd
package import Logging
import NIOConcurrencyHelpers
package import VolumeStorage

/// Makes point-in-time copies of the node's data while its services run. See docs/design/copies.md.
///
/// As a `NodeReconciler` it sees each container's mounts, so it knows which containers to freeze for a copy.
package struct DataCopier: DataCopying {
  static let pollInterval = Duration.milliseconds(50)
  private static let exportFreeze = Duration.seconds(5)
  private static let adoptionLimit = Duration.seconds(60)

  let store: CopyStore
  let directories: VolumeDirectories
  private let mounter: VolumeMounter
  let containers: Containers
  let logger: Logger
  let users = NIOLockedValueBox(DataUsers())
  /// Whether `restore` has run. Until then `users` lacks the containers that the previous daemon left running.
  let hasAdopted = NIOLockedValueBox(false)
  let kept = NIOLockedValueBox<Set<String>>([])
  private let turns = BackupTurns()
  private let dumps = Gate(limit: 1)
  private let now: @Sendable () -> Timestamp

  package init(
    volumes: VolumeReconciler, containers: Containers,
    now: @escaping @Sendable () -> Timestamp, logger: Logger
  ) {
    store = volumes.copies
    directories = volumes.mounter.directories
    mounter = volumes.mounter
    self.containers = containers
    self.now = now
    self.logger = logger
  }

  package func withCopy<Value: Sendable>(
    of group: [CopiedData], maxFreeze: Duration, comparingSince since: Timestamp?,
    _ body: @Sendable (DataCopy) async throws -> Value
  ) async throws -> Value {
    try await waitForAdoption()
    var originals: [String: OriginalData] = [:]
    for data in group { originals[data.dataID] = try await locate(data) }
    var isCopied = false
    func copy(as ids: [String: String]) async throws -> Value {
      let renamed = Dictionary(originals.map { (ids[$0.key] ?? $0.key, $0.value) }) { $1 }
      return try await withComparedCopy(of: renamed, maxFreeze: maxFreeze, since: since) { copy in
        isCopied = true
        var result = copy
        if !ids.isEmpty { result.paths = ids.compactMapValues { copy.paths[$0] } }
        return try await body(result)
      }
    }
    do {
      return try await turns.withCopyIDs(for: Set(originals.keys)) { ids in
        let extra = Set(ids.values).subtracting(ids.keys)
        do {
          let value = try await copy(as: ids)
          // Ignore a failure: the periodic cleanup removes leftover copies.
          try? await store.removeIdle(of: extra)
          return value
        } catch let error as WarrenError where error.code == .resourceExhausted && !isCopied && !extra.isEmpty {
          return try await copy(as: [:])
        }
      }
    } catch let error as WarrenError where !isCopied { throw Self.addingRemedies(to: error) }
  }

  /// Makes a copy, verifies it against the original, and calls `body`. If the copy differs, it is updated and verified
  /// a second time.
  private func withComparedCopy<Value: Sendable>(
    of originals: [String: OriginalData], maxFreeze: Duration, since: Timestamp?,
    _ body: (DataCopy) async throws -> Value
  ) async throws -> Value {
    var differing: [String] = []
    for _ in 1...2 {
      differing = []
      let value: Value? = try await withCopy(of: originals, maxFreeze: maxFreeze) { copy in
        for (id, original) in originals {
          guard let path = copy.paths[id] else { continue }
          differing += try await CopyComparison.differences(ofCopyAt: path, from: original, since: since)
        }
        return differing.isEmpty ? try await body(copy) : nil
      }
      if let value { return value }
      logger.warning("copy.differed", metadata: ["files": "\(differing.prefix(5))"])
    }
    let names = differing.prefix(5).map(\.quoted).joined(separator: ", ")
    throw WarrenError(.failedPrecondition, "the copy keeps differing from the data in \(names); check the node's disk")
  }

  package func removeIdleCopies() async { try? await store.removeIdle { _ in false } }

  /// Makes the copies and passes them to `body`. If needed, freezes the writing containers for the last copying pass.
  /// - Parameter originals: the data to copy, keyed by the id under which each copy is stored.
  func withCopy<Value: Sendable>(
    of originals: [String: OriginalData], maxFreeze: Duration, isOfStandby: Bool = false,
    _ body: (DataCopy) async throws -> Value
  ) async throws -> Value {
    let moment = NIOLockedValueBox(DataCopy(paths: [:], frozenFor: .zero, takenAt: now()))
    let freeze: CopyStore.Freeze = { work in
      let start = now()
      let took = try await whileFrozen(Array(originals.values), limit: maxFreeze, work)
      moment.withLockedValue { $0 = DataCopy(paths: [:], frozenFor: took, takenAt: start) }
    }
    return try await store.withCopy(of: originals, isOfStandby: isOfStandby, freeze: freeze) { paths in
      var copy = moment.withLockedValue { $0 }
      copy.paths = paths
      return try await body(copy)
    }
  }

  package func withDump<Value: Sendable>(
    of data: CopiedData, command: [String], service: String?, _ body: @Sendable (String) async throws -> Value
  ) async throws -> Value {
    try await waitForAdoption()
    let path = await store.realPath(data.hostPath ?? store.dataPath(of: data.dataID) ?? "")
    let source: ArchiveSource = { write in
      try await dumps.enter()
      defer { dumps.leave() }
      let candidates = users.withLockedValue { $0.dumpCandidates(for: path, service: service) }
      try await DumpCommand(arguments: command, name: data.name).run(inOneOf: candidates, containers, to: write)
    }
    return try await turns.withCopyIDs(for: [data.dataID]) { ids in
      try await store.withDump(of: ids[data.dataID] ?? data.dataID, name: data.name, from: source, body)
    }
  }

  package func withLiveData<Value: Sendable>(
    of data: CopiedData, _ body: @Sendable (String) async throws -> Value
  ) async throws -> Value {
    try await body(try await locate(data).path)
  }

  package func extent(of data: CopiedData, limit: Int64) async throws -> DataExtent {
    try await DataExtent(of: try await locate(data), limit: limit, beside: directories)
  }

  package func mount(_ volume: ClusterVolume, for user: String) async throws -> String {
    try await mounter.mount(volume, for: user)
  }

  package func unmount(_ point: String) async { await mounter.unmount(point) }

  package func keepCopies(of dataIDs: Set<String>) { kept.withLockedValue { $0 = dataIDs } }

  /// Writes an archive of one moment of a volume. If the volume has writers, it is read from a point-in-time copy.
  func export(_ id: String, to write: ArchiveWriter) async throws {
    let original = try await locate(CopiedData(dataID: id, name: "the volume"))
    let watch = users.withLockedValue { $0.beginWatch(of: [original.path], blockingWriters: false) }
    defer { users.withLockedValue { $0.endWatch(watch) } }
    guard hasAdopted.withLockedValue({ $0 }) else {
      throw ExportConsistency.refusal(because: "its node has not reached containerd yet")
    }
    guard users.withLockedValue({ $0.writers(of: [original.path]).isEmpty }) else {
      let freeze: CopyStore.Freeze = { _ = try await whileFrozen([original], limit: Self.exportFreeze, $0) }
      guard let failure = try await store.export(original, freeze: freeze, to: write) else { return }
      throw ExportConsistency.refusal(because: failure.message)
    }
    try await directories.export(id, mayChange: true, to: write)
    if users.withLockedValue({ $0.sawWriter(during: watch) }) {
      throw ExportConsistency.refusal(because: "a task started meanwhile")
    }
  }

  package func locate(_ data: CopiedData) async throws -> OriginalData {
    var original = try await store.locate(data.dataID, name: data.name, hostPath: data.mountPoint ?? data.hostPath)
    if data.mountPoint != nil { original.pathOfWriters = await store.realPath(store.dataPath(of: data.dataID) ?? "") }
    if let path = data.hostPath ?? store.dataPath(of: data.dataID) { try await requireCurrentMounts(within: path) }
    return original
  }

  /// Throws if a running container's bind mount no longer matches its source path. If the source directory is renamed,
  /// for example to make way for a new checkout, the mount follows it. A copy of the path would then contain different
  /// files from those that the container uses.
  private func requireCurrentMounts(within path: String) async throws {
    for (id, service, mount) in users.withLockedValue({ $0.binds(within: path) }) {
      var wasMoved = false
      // Ignore errors: a container that has ended has no mounts to check.
      try? await containers.withRoot(of: id) {
        wasMoved = try await store.wasMoved(mount.source, mountedAt: mount.target, below: $0)
      }
      guard wasMoved else { continue }
      throw WarrenError(
        .failedPrecondition,
        "\(mount.source) was replaced while \(service) runs, so a copy would lack its data; "
          + "move the old directory back, or restart the service to use the new one")
    }
  }

  private func whileFrozen(
    _ originals: [OriginalData], limit: Duration, _ work: @escaping @Sendable () async throws -> Void
  ) async throws -> Duration {
    let paths = originals.map { $0.pathOfWriters ?? $0.path }
    let names = originals.map(\.name).sorted().joined(separator: ", ")
    let watch = users.withLockedValue { $0.beginWatch(of: paths, blockingWriters: true) }
    defer { users.withLockedValue { $0.endWatch(watch) } }
    let writers = users.withLockedValue { $0.writers(of: paths) }
    do {
      let took = try await containers.whileFrozen(writers, limit: limit, work)
      logger.info("copy.frozen", metadata: ["data": "\(names)", "containers": "\(writers.count)", "for": "\(took)"])
      return writers.isEmpty ? .zero : took
    } catch is DeadlineExceeded {
      let time = limit < .seconds(1) ? "\(Int(limit / .milliseconds(1)))ms" : DurationText.format(limit)
      throw WarrenError(.deadlineExceeded, "a consistent copy of \(names) needs a freeze of more than \(time)")
    }
  }

  func waitForAdoption() async throws {
    var waited = Duration.zero
    while !hasAdopted.withLockedValue({ $0 }) {
      guard waited < Self.adoptionLimit else {
        throw WarrenError(.unavailable, "the node has not reached containerd since it started; see: warren doctor")
      }
      try await Task.sleep(for: Self.pollInterval)
      waited += Self.pollInterval
    }
  }

  private static func addingRemedies(to error: WarrenError) -> WarrenError {
    guard error.code == .deadlineExceeded || error.code == .resourceExhausted else { return error }
    let first = error.code == .deadlineExceeded ? "raise --max-freeze" : "free some space"
    return WarrenError(
      error.code,
      "\(error.message); \(first), keep the data on XFS, which has reflinks, "
        + "set 'x-warren: {backup: {live: true}}' for files that need no consistency, "
        + "or save a dump with 'x-warren: {backup: {command: ...}}'")
  }
}
