package import ClusterModel
import FoundationEssentials

/// Why a receiver did not accept a request.
package struct DeliveryError: Error, Equatable {
  /// The reason for the failure. It omits the secret URL, and also the response body, which may quote the URL.
  package let reason: String
  private(set) var retryAfter = Duration.zero

  package init(_ reason: String) { self.reason = reason }

  /// - Parameter header: `Retry-After`, in seconds or as a date (RFC 9110, section 10.2.3).
  package init(status: Int, retryAfter header: String?, now: Timestamp) {
    reason = "the server answered with HTTP status \(status)" + (status / 100 == 3 ? ", a redirect" : "")
    if let seconds = header.flatMap({ Double($0) }), seconds >= 0 {
      retryAfter = .seconds(min(seconds, 1e9))
    } else if let date = header.flatMap(Self.parseDate) {
      retryAfter = max(date, now) - now
    } else if status == 429 {
      retryAfter = .seconds(60)
    }
  }

  /// Parses a date like `Sun, 06 Nov 1994 08:49:37 GMT`. FoundationEssentials reads only ISO 8601, so convert it first.
  private static func parseDate(_ text: String) -> Timestamp? {
    let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
    let words = text.split(separator: " ")
    guard text.utf8.count == 29, words.count == 6, let index = months.firstIndex(of: words[2]) else { return nil }
    let month = "0\(index + 1)".suffix(2)
    let date = try? Date("\(words[3])-\(month)-\(words[1])T\(words[4])Z", strategy: .iso8601)
    return date.map { Timestamp(seconds: Int64($0.timeIntervalSince1970)) }
  }
}
