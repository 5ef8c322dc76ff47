/// An image's health check, which is Docker's extension to the image configuration. Durations are in nanoseconds, and 0
/// or nil means the default.
package struct ImageHealthcheck: Hashable, Sendable, Codable {
  /// The check: `["NONE"]`, `["CMD", args…]`, or `["CMD-SHELL", line]` for `/bin/sh`. If empty, the check is inherited
  /// from the base image.
  package var test: [String]?
  package var interval: Int64?
  package var timeout: Int64?
  package var startPeriod: Int64?
  package var startInterval: Int64?
  package var retries: Int?

  private enum CodingKeys: String, CodingKey {
    case test = "Test"
    case interval = "Interval"
    case timeout = "Timeout"
    case startPeriod = "StartPeriod"
    case startInterval = "StartInterval"
    case retries = "Retries"
  }
}
