import ClusterModel
import NIOConcurrencyHelpers
package import VolumeStorage

extension DataCopier: ReplicaSource {
  /// How long replication waits for a backup to finish with a volume's reusable copy, before it makes a second copy. A
  /// backup may take hours.
  private static let backupWait = Duration.seconds(10)

  package func withStandbyCopy(
    of originals: [String: OriginalData], maxFreeze: Duration, _ body: @Sendable (DataCopy) async throws -> Void
  ) async throws {
    try await waitForAdoption()
    for original in originals.values {
      guard let given = original.hostPath,
        let mount = users.withLockedValue({ $0.escapingMount(below: given, real: original.path) })
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "a service writes to \(mount), which a link leads out of \(given), so the standby would lack that data; "
          + "move the data there, or into a volume")
    }
    let ids = try await store.idleCopyIDs(for: Set(originals.keys), waitingAtMost: Self.backupWait)
    let renamed = Dictionary(originals.map { (ids[$0.key] ?? $0.key, $0.value) }) { $1 }
    try await withCopy(of: renamed, maxFreeze: maxFreeze, isOfStandby: true) { copy in
      var result = copy
      result.paths = ids.compactMapValues { copy.paths[$0] }
      try await body(result)
    }
  }

  package func withoutWriters(of group: [CopiedData], _ body: @Sendable () async throws -> Void) async throws {
    try await waitForAdoption()
    var paths: [String] = []
    for path in group.compactMap({ $0.hostPath ?? store.dataPath(of: $0.dataID) }) {
      paths.append(await store.realPath(path))
    }
    let watch = users.withLockedValue { $0.beginWatch(of: paths, blockingWriters: false) }
    defer { users.withLockedValue { $0.endWatch(watch) } }
    while users.withLockedValue({ $0.hasWriter(within: paths) }) { try await Task.sleep(for: Self.pollInterval) }
    users.withLockedValue { $0.forgetWriters(during: watch) }
    try await body()
    guard users.withLockedValue({ $0.sawWriter(during: watch) }) else { return }
    let names = group.map(\.name).sorted().joined(separator: ", ")
    throw WarrenError(.conflict, "a container mounted \(names) during the last copy; try again")
  }

  package func keepStandbyCopies(of dataIDs: Set<String>) { store.pin(dataIDs) }
}
