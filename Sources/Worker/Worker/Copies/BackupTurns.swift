import ClusterModel
import NIOConcurrencyHelpers

/// Lets only one backup at a time use the point-in-time copy that the node keeps for each volume.
struct BackupTurns: Sendable {
  /// How long a backup waits for the kept copy before it makes its own. An upload to a slow destination may hold that
  /// copy for hours.
  private static let longestWait = Duration.seconds(10)
  private static let pollInterval = Duration.milliseconds(100)

  private let taken = NIOLockedValueBox<Set<String>>([])

  /// - Parameter body: receives a map from each data id to the id under which that data's copy must be made.
  func withCopyIDs<Value>(
    for ids: Set<String>, _ body: ([String: String]) async throws -> Value
  ) async throws -> Value {
    var waited = Duration.zero
    while !take(ids) {
      guard waited < Self.longestWait else {
        return try await body(Dictionary(uniqueKeysWithValues: ids.map { ($0, VolumeID.random().rawValue) }))
      }
      try await Task.sleep(for: Self.pollInterval)
      waited += Self.pollInterval
    }
    defer { taken.withLockedValue { $0.subtract(ids) } }
    return try await body(Dictionary(uniqueKeysWithValues: ids.map { ($0, $0) }))
  }

  private func take(_ ids: Set<String>) -> Bool {
    taken.withLockedValue { taken in
      guard taken.isDisjoint(with: ids) else { return false }
      taken.formUnion(ids)
      return true
    }
  }
}
