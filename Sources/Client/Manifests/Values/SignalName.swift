import ClusterModel

/// Parses signals such as `SIGTERM`, `term` and `15`.
package enum SignalName {
  /// Returns the signal as `SIGNAME`, or as its number.
  package static func parse(_ text: String) throws -> String {
    guard LinuxNames.isSignal(text) else {
      throw ValueError("unknown signal '\(text)'; use for example SIGTERM, SIGINT or 15")
    }
    let upper = text.uppercased()
    return Int(text) != nil || upper.hasPrefix("SIG") ? upper : "SIG\(upper)"
  }
}
