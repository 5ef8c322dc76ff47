package import ClusterModel

/// The difference between two machines' clocks, and its description in error messages.
package struct ClockDifference: Sendable {
  /// How far the other machine's clock is ahead.
  package let lead: Duration
  private let here: Timestamp

  package init(there: Timestamp, here: Timestamp) { (lead, self.here) = (there - here, here) }

  /// Whether the difference is small enough for each machine to accept the other's certificates.
  package var isBearable: Bool {
    lead <= CertificateAuthority.clockTolerance && lead >= .zero - CertificateAuthority.clockTolerance
  }

  /// The difference in words, such as `3 days ahead of`.
  package var words: String { "\(Self.amount(lead)) \(lead < .zero ? "behind" : "ahead of")" }

  /// Both times, for messages.
  package var times: (there: String, here: String) { ((here + lead).text, here.text) }

  /// A duration rounded down to a whole unit, such as `50 s`, `12 min`, `5 h` or `3 days`.
  static func amount(_ duration: Duration) -> String {
    let seconds = abs(duration.components.seconds)
    switch seconds {
    case ..<120: return "\(seconds) s"
    case ..<7200: return "\(seconds / 60) min"
    case ..<172_800: return "\(seconds / 3600) h"
    default: return "\(seconds / 86_400) days"
    }
  }

  package static let remedy = "correct the clocks, for example with NTP, then join again"
}
