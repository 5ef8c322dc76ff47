import ClusterModel

/// Finds out from a builder's output whether the network has made it fail. No builder says so in its exit status.
struct BuildOutage {
  /// The words of Go's resolver and dialer, a registry, glibc, apt and apk.
  private static let phrases = [
    "dial tcp", "no such host", "i/o timeout", "tls handshake timeout", "connection reset by peer",
    "network is unreachable", "toomanyrequests", "too many requests", "bad gateway", "service unavailable",
    "temporary failure in name resolution", "temporary failure resolving", "could not resolve host",
    "temporary error (try again later)",
  ]
  /// How many lines before the end such words still count. Earlier steps may have retried with success.
  private static let reach = 40

  private var linesSince: Int?

  mutating func read(_ line: Substring) {
    let text = line.lowercased()
    linesSince = Self.phrases.contains { text.contains($0) } ? 0 : linesSince.map { $0 + 1 }
  }

  /// Adds the reason `outage` to the build's error, if the network is its likely cause.
  func explaining(_ error: WarrenError) -> WarrenError {
    guard let linesSince, linesSince <= Self.reach else { return error }
    return WarrenError(error.code, error.message, reason: .outage)
  }
}
