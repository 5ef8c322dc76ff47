import ClusterModel
import Foundation

extension Timestamp {
  /// Parses a UTC time such as `2027-01-01T03:00`.
  init(utc text: String) throws {
    self.init(seconds: Int64(try Date("\(text):00Z", strategy: .iso8601).timeIntervalSince1970))
  }

  var utc: String {
    String(Date(timeIntervalSince1970: Double(nanosecondsSinceEpoch / 1_000_000_000)).ISO8601Format().prefix(16))
  }
}
