package import VolumeStorage

/// Gives standbys and moves the data of this node.
package protocol ReplicaSource: Sendable {
  /// - Throws: `dataLoss` when it is missing.
  func locate(_ data: CopiedData) async throws -> OriginalData

  /// As `DataCopying.withCopy`, but it does not wait for a backup of the same data.
  func withStandbyCopy(
    of originals: [String: OriginalData], maxFreeze: Duration, _ body: @Sendable (DataCopy) async throws -> Void
  ) async throws

  /// Waits until no container writes to the data.
  /// - Throws: `conflict` when one was created before `body` returned.
  func withoutWriters(of group: [CopiedData], _ body: @Sendable () async throws -> Void) async throws

  /// Names the data whose copies are kept for standbys.
  func keepStandbyCopies(of dataIDs: Set<String>)
}
