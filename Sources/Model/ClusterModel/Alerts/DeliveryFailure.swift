/// Consecutive failed requests to a receiver.
package struct DeliveryFailure: Hashable, Sendable {
  package var count = 0
  package var since: Timestamp
  package var lastAt: Timestamp
  package var retryAt: Timestamp
  /// It contains neither the URL nor the response body.
  package var reason = ""

  package init(since: Timestamp) {
    self.since = since
    lastAt = since
    retryAt = since
  }
}
