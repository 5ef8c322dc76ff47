import ClusterModel
import Foundation
import VolumeStorage

/// Compares what the primary has sent with what has arrived, by digests that each node computes of its own files.
struct ReplicaCheck: Sendable {
  /// The copy was not committed. The next one sends these files again.
  struct Difference: Error {
    var names: [String] = []
    var fingerprints: Set<UInt64> = []
    /// The files that are wrong on the primary's disk, while the copy has what its services still read.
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
  /// The data behind the trees that are point-in-time copies.
  let originals: [String: OriginalData]
  /// No container writes to the originals.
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
      // Both copies were once found equal to a file that nothing has written to since.
      let isOutvoted = batch.isUnchanged && own[index] == theirs[index]
      if isOutvoted { outvoted.append(check.path) }
      found.names.append(tree.name(of: check.path) + (isOutvoted ? Self.onPrimary : ""))
      found.fingerprints.insert(check.fingerprint)
    }
    if !outvoted.isEmpty { try await store.keep(outvoted, of: tree) }
  }
}
