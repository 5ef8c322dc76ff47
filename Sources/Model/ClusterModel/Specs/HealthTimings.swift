/// Overrides for the timings of an image's own health check. Nil keeps the image's value.
package struct HealthTimings: Hashable, Sendable {
  package var interval: Duration?
  package var timeout: Duration?
  package var retries: Int?
  package var startPeriod: Duration?
  package var startInterval: Duration?

  package init() {}

  package func applied(to check: HealthCheck) -> HealthCheck {
    var result = check
    result.interval = interval ?? check.interval
    result.timeout = timeout ?? check.timeout
    result.retries = retries ?? check.retries
    result.startPeriod = startPeriod ?? check.startPeriod
    result.startInterval = startInterval ?? check.startInterval
    return result
  }
}
