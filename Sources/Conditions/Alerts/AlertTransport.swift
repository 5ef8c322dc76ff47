/// Makes one HTTP request, without following redirects.
package protocol AlertTransport: Sendable {
  /// - Throws: `DeliveryError` unless the status is 2xx. The text of any other error is never shown.
  func send(_ message: AlertMessage, to url: AlertURL) async throws
}
