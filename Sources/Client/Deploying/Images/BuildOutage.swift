import ClusterModel

/// Finds out from a builder's output whether the network, a registry, the disk or the user's set-up has made it fail.
/// No builder says so in its exit status.
struct BuildOutage {
  /// The words of Go's resolver and dialer, a registry, glibc, apt, apk, a credential helper, and a builder without
  /// subordinate ids.
  private static let phrases = [
    "dial tcp", "no such host", "i/o timeout", "tls handshake timeout", "connection reset by peer",
    "network is unreachable", "toomanyrequests", "too many requests", "bad gateway", "service unavailable",
    "temporary failure in name resolution", "temporary failure resolving", "could not resolve host",
    "temporary error (try again later)", "error getting credentials", "insufficient uids or gids",
    "manifest unknown", "no space left on device",
  ]
  /// How Buildah, BuildKit and Docker's old builder name a pull. A step's own output may have a refusal too.
  private static let pulls = ["docker://", "resolve source metadata", "pull access", "/manifests/"]
  private static let refusals = [
    "unauthorized", "denied", "forbidden", "authentication required", "invalid username", "no basic auth",
  ]
  /// How many lines before the end such words still count. Earlier steps may have retried with success.
  private static let reach = 40

  private var linesSince: Int?

  /// Whether the line says that a registry has refused a base image, for a missing or wrong login.
  static func isRefusal(_ line: Substring) -> Bool {
    pulls.contains { line.contains($0) } && refusals.contains { line.lowercased().contains($0) }
  }

  mutating func read(_ line: Substring) {
    let text = line.lowercased()
    linesSince = Self.isRefusal(line) || Self.phrases.contains { text.contains($0) } ? 0 : linesSince.map { $0 + 1 }
  }

  /// Adds the reason `outage` to the build's error, if such a fault is its likely cause.
  func explaining(_ error: WarrenError) -> WarrenError {
    guard let linesSince, linesSince <= Self.reach else { return error }
    return WarrenError(error.code, error.message, reason: .outage)
  }
}
