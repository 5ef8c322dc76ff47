package import ClusterModel

package protocol ACMEClient: Sendable {
  var isInstalled: Bool { get }

  /// - Throws: `OrderError` if the cause is known.
  func order(_ order: LegoOrder) async throws -> OrderResult
  /// Resolves the names to a sorted list of addresses. Empty if one name has no address, and nil if the lookup fails.
  func addresses(of names: [String]) async -> String?
  /// Returns when the server wants the certificate renewed; nil if it has no such information or does not answer.
  func renewalTime(_ query: RenewalQuery, at settings: IngressSettings) async -> Timestamp?
}

extension ACMEClient {
  package func addresses(of names: [String]) async -> String? { nil }
  package func renewalTime(_ query: RenewalQuery, at settings: IngressSettings) async -> Timestamp? { nil }
}

/// The result of an order. All keys and certificates are in PEM format.
package enum OrderResult: Sendable {
  case issued(chain: String, key: String)
  /// The server did not know the account key, so lego registered a new key. Repeat the order with that key.
  case registered(accountKey: String)
}
