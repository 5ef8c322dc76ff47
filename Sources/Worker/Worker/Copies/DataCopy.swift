package import ClusterModel

/// Several volumes and paths as they were at one moment.
package struct DataCopy: Sendable {
  /// The path of each copy, by data id: a directory or file named `data`. It must not be modified.
  package var paths: [String: String]
  /// How long the writers were frozen; zero if no freeze was needed.
  package var frozenFor: Duration
  package var takenAt: Timestamp
}
