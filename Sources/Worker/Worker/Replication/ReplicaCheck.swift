import ClusterModel
import Foundation
import VolumeStorage

/// Verifies a transfer by comparing digests that the primary and the receiver each compute from their own files.
struct ReplicaCheck: Sendable {
  /// An error that lists the files that differ. The transfer was not committed, and the next transfer resends them.
  struct Difference: Error {
    var names: [String] = []
    var fingerprints: Set<UInt64> = []
    /// Files that are corrupt on the primary's disk but correct in its page cache. The services and the transfer have
    /// both read the correct, cached version.
    var namesOnlyOnDisk: [String] = []

    var error: WarrenError {
      let list = names.prefix(5).map(\.quoted).joined(separator: ", ")
      let rest = names.count > 5 ? " and \(names.count - 5) more" : ""
      return WarrenError(
        .failedPrecondition, "the copy differs from the data in \(list)\(rest); check both nodes' disks")
    }
  }

  private static let onPrimary = " (on the volume's own disk)"

  let link: ReplicationLink
  let store: ReplicaStore
  /// The live data from which the sent trees were copied, by data id. Empty when the live data itself is sent.
  let originals: [String: OriginalData]
  /// Whether the originals have no writers.
  let isAtRest: Bool

  func compare(
    _ batch: TreeScan.Batch, of tree: OriginalData, id: String, adding found: inout Difference
  ) async throws {
    let request = batch.request
    try await link.send(.check(id: id, request: request, isUnchanged: batch.isUnchanged))
    let own = try await request.digests(of: tree)
    var miscopied: Set<Data> = []
    if let original = originals[id] {
      let result = try await request.differences(between: tree, with: own, and: original, isAtRest: isAtRest)
      miscopied = Set(result.differing)
      found.namesOnlyOnDisk += result.onlyOnDisk.map { tree.name(of: $0) + Self.onPrimary }
    }
    guard case .digests(let theirs) = try await link.receive(), theirs.count == own.count else {
      throw ReplicationMessage.unexpected
    }
    var outvoted: [Data] = []
    for (index, check) in batch.checks.enumerated() {
      guard own[index] != theirs[index] || miscopied.contains(check.path) else { continue }
      // The local copy and the replica agree, and the original has not been written since it last matched them. So the
      // original has probably been corrupted. Preserve the copy's version of the file in the trash.
      let isOutvoted = batch.isUnchanged && own[index] == theirs[index]
      if isOutvoted { outvoted.append(check.path) }
      found.names.append(tree.name(of: check.path) + (isOutvoted ? Self.onPrimary : ""))
      found.fingerprints.insert(check.fingerprint)
    }
    if !outvoted.isEmpty { try await store.keep(outvoted, of: tree) }
  }
}
