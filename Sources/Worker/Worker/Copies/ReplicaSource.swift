package import VolumeStorage

/// Provides this node's data to replication, for standbys and moves.
package protocol ReplicaSource: Sendable {
  /// Finds the data on this node.
  /// - Throws: `dataLoss` when the data is missing.
  func locate(_ data: CopiedData) async throws -> OriginalData

  /// Like `DataCopying.withCopy`, but does not wait long for a backup that is using a volume's reusable copy. After a
  /// short wait it makes a second copy.
  func withStandbyCopy(
    of originals: [String: OriginalData], maxFreeze: Duration, _ body: @Sendable (DataCopy) async throws -> Void
  ) async throws

  /// Waits until no container writes to the data, and then runs `body`.
  /// - Throws: `conflict` when a writing container was created before `body` returned.
  func withoutWriters(of group: [CopiedData], _ body: @Sendable () async throws -> Void) async throws

  /// Sets which volumes and paths keep their point-in-time copy between transfers to a standby.
  func keepStandbyCopies(of dataIDs: Set<String>)
}
