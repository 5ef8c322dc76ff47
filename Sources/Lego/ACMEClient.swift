/// Gets certificates from an ACME server.
package protocol ACMEClient: Sendable {
  var isInstalled: Bool { get }

  /// - Throws: `OrderError` if the cause is known.
  func order(_ order: LegoOrder) async throws -> OrderResult
}

/// All texts are PEM.
package enum OrderResult: Sendable {
  case issued(chain: String, key: String)
  /// The server does not know the order's account key. The order has to be repeated with this one.
  case registered(accountKey: String)
}
