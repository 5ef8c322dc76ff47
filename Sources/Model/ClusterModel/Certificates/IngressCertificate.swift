/// A TLS certificate for the ingress proxies, and the state of ordering it from an ACME server.
package struct IngressCertificate: Hashable, Sendable, Identifiable {
  package enum Source: UInt8, Sendable, CaseIterable {
    /// Ordered and renewed automatically for as long as a service publishes the host name.
    case automatic = 1
    /// Created by `certificate add`, and renewed until it is deleted.
    case added
    /// Supplied by the user, and never ordered or renewed.
    case imported
  }

  package var id: Identifier<IngressCertificate>
  package var meta = Meta()
  /// The host names to order. The first identifies the certificate.
  package var names: [String]
  package var source: Source
  /// The settings for a DNS-01 challenge. Nil if the certificate is ordered with an HTTP-01 challenge.
  package var dns: DNSChallenge?
  /// The current certificate, which is served until a new order replaces it.
  package var issued: IssuedCertificate?
  /// Nil if the last order succeeded.
  package var failure: OrderFailure?
  /// Whether an order is in progress. Set before it starts, and cleared when its result is stored.
  package var isOrdering = false
  /// Whether a user has asked for the certificate to be ordered immediately.
  package var isRequested = false
  package var unknown = UnknownFields()

  package init(id: ID, names: [String], source: Source) {
    self.id = id
    self.names = names
    self.source = source
  }

  package var name: String { names.first ?? "" }
}
