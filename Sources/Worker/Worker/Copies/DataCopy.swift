package import ClusterModel

/// Several volumes and paths as they were at one moment.
package struct DataCopy: Sendable {
  /// By data id: a directory or a file with the name `data`. It must only be read.
  package var paths: [String: String]
  /// Zero when nothing had to be frozen.
  package var frozenFor: Duration
  package var takenAt: Timestamp
}
