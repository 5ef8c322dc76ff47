import ClusterModel
import WarrenAPI

extension Collection where Element: Comparable & CustomStringConvertible {
  /// Sorted, and short enough for a summary.
  package var abridgedList: String {
    sorted().prefix(8).map(\.description).joined(separator: ", ") + (count > 8 ? " and \(count - 8) more" : "")
  }
}

extension Timestamp {
  package var inWholeSeconds: String { Timestamp(seconds: wire.seconds).wire.rfc3339 }
}
