import ClusterModel
import FoundationEssentials

extension Timestamp {
  /// The time as a `Date`, in whole seconds like the times in certificates.
  var date: Date { Date(timeIntervalSince1970: Double(seconds)) }

  init(_ date: Date) {
    let seconds = date.timeIntervalSince1970.rounded(.down)
    self.init(seconds: Int64(exactly: seconds) ?? (seconds < 0 ? .min : .max))
  }

  /// The time for messages, such as `2026-11-21T14:00:00Z`.
  var text: String { date.formatted(.iso8601) }
}
