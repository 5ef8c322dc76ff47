package import ClusterModel

/// Gets certificates from an ACME server.
package protocol ACMEClient: Sendable {
  var isInstalled: Bool { get }

  /// - Throws: `OrderError` if the cause is known.
  func order(_ order: LegoOrder) async throws -> OrderResult
  /// Where the names point, as a sorted list: empty if one of them has no address, and nil if DNS does not say.
  func addresses(of names: [String]) async -> String?
  /// Nil if the server has no renewal information, or does not answer.
  func renewalTime(_ query: RenewalQuery, at settings: IngressSettings) async -> Timestamp?
}

extension ACMEClient {
  package func addresses(of names: [String]) async -> String? { nil }
  package func renewalTime(_ query: RenewalQuery, at settings: IngressSettings) async -> Timestamp? { nil }
}

/// All texts are PEM.
package enum OrderResult: Sendable {
  case issued(chain: String, key: String)
  /// The server does not know the order's account key. The order has to be repeated with this one.
  case registered(accountKey: String)
}
