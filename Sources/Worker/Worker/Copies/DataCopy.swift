package import ClusterModel

/// A consistent point-in-time copy of several volumes and paths.
package struct DataCopy: Sendable {
  /// The path of each copy, by data id: a directory or file named `data`. It must not be modified.
  package var paths: [String: String]
  /// How long the writers were frozen; zero if no freeze was needed.
  package var frozenFor: Duration
  package var takenAt: Timestamp
}
