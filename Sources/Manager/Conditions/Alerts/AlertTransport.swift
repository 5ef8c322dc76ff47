/// Makes one HTTP request, without following redirects, or sends one e-mail.
package protocol AlertTransport: Sendable {
  /// - Throws: `DeliveryError` if the server does not accept the message. Other errors' text is never shown to users.
  func send(_ message: AlertMessage, to url: AlertURL) async throws
  /// Checks that the server answers, without sending a message.
  /// - Throws: `DeliveryError` if the server does not answer.
  func probe(_ url: AlertURL) async throws
}
