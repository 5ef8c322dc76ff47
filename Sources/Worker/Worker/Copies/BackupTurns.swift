import ClusterModel
import NIOConcurrencyHelpers

/// The node keeps one reusable point-in-time copy of each volume. This type lets one backup at a time use that copy.
struct BackupTurns: Sendable {
  /// How long a backup waits for the shared copy before it makes a separate copy. Another backup that uploads to a slow
  /// destination may occupy the shared copy for hours.
  private static let longestWait = Duration.seconds(10)
  private static let pollInterval = Duration.milliseconds(100)

  private let taken = NIOLockedValueBox<Set<String>>([])

  /// Calls `body` with a copy id for each data id: the data id itself, or a random id if the shared copy stays busy.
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
