/// Consecutive failed requests to an alert receiver.
package struct DeliveryFailure: Hashable, Sendable {
  package var count = 0
  package var since: Timestamp
  package var lastAt: Timestamp
  package var retryAt: Timestamp
  /// Why the last request failed. Contains neither the URL nor the response body.
  package var reason = ""

  package init(since: Timestamp) {
    self.since = since
    lastAt = since
    retryAt = since
  }
}
