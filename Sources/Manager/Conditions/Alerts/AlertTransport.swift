/// Makes one HTTP request, without following redirects, or sends one e-mail.
package protocol AlertTransport: Sendable {
  /// - Throws: `DeliveryError` unless the server accepts the message. The text of any other error is never shown.
  func send(_ message: AlertMessage, to url: AlertURL) async throws
  /// Checks that the server answers, without sending a message.
  /// - Throws: `DeliveryError` if the server does not answer.
  func probe(_ url: AlertURL) async throws
}
