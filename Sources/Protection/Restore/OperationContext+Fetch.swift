import ClusterModel
import ClusterStore
import ManagerCore

/// What restores and drills ask of nodes.
extension OperationContext {
  /// Notes in the store if the snapshot turns out to be damaged.
  func fetch(
    _ fetch: SnapshotFetch, of name: String, to node: NodeID, from listing: RestoreSources.Listing, for id: OperationID
  ) async throws {
    let step = "fetching \(name)"
    activity.report(CopyProgress(step), of: id)
    do {
      try await restoring(name, on: node) {
        try await $0.fetchSnapshot(fetch) { activity.report(CopyProgress(step, done: $0, of: $1), of: id) }
      }
    } catch let error as WarrenError where error.code == .dataLoss {
      guard let destination = listing.destinations[fetch.snapshot.id] else { throw error }
      try await update { try BackupChecks.noteDamage(error.message, at: destination.id, now: store.now(), in: &$0) }
      throw error
    }
  }

  /// A lost session is worth another attempt. Any other failure ends the operation.
  func restoring(_ name: String, on node: NodeID, _ body: (any VolumeOperations) async throws -> Void) async throws {
    do {
      try await body(try nodes.operations(on: node, for: name))
    } catch let error as WarrenError {
      try Task.checkCancellation()
      guard nodes.isConnected(node), error.code != .unavailable else {
        throw WarrenError(.unavailable, "the connection to node \(node) was lost", cause: error)
      }
      throw WarrenError(error.code, "\(name) was not restored on node \(node); \(error.message)")
    }
  }
}
