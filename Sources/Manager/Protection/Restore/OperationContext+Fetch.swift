import ClusterModel
import ClusterStore
import ManagerCore

extension OperationContext {
  /// Has a node fetch a snapshot, and records any damage that this reveals.
  /// - Parameter advice: the text that tells the user what to do about such damage.
  /// - Returns: the files that a partial fetch could not read.
  @discardableResult
  func fetch(
    _ fetch: SnapshotFetch, of name: String, to node: NodeID, from listing: RestoreSources.Listing, for id: OperationID,
    advice: (BackupDestination) -> String
  ) async throws -> [String] {
    let step = "fetching \(name)"
    activity.report(CopyProgress(step), of: id)
    let destination = listing.destinations[fetch.source.id]
    func noteDamage(_ text: String) async throws {
      guard let destination, case .backup(let snapshot, _) = fetch.source, !snapshot.isDamaged else { return }
      try await update { try BackupChecks.noteDamage(text, at: destination.id, now: store.now(), in: &$0) }
    }
    var unreadable: [String] = []
    do {
      try await restoring(name, on: node) {
        unreadable = try await $0.fetchSnapshot(fetch) { activity.report(CopyProgress(step, done: $0, of: $1), of: id) }
      }
    } catch let error as WarrenError where error.code == .dataLoss {
      try await noteDamage(error.message)
      guard let destination else { throw error }
      throw WarrenError(.dataLoss, "\(error.message); \(advice(destination))")
    }
    if !unreadable.isEmpty { try await noteDamage("snapshot \(fetch.source.id.prefix(8)) of \(name) lacks files") }
    return unreadable
  }

  /// Calls the node. A lost session becomes `unavailable`, which is retried; any other failure ends the operation.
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
