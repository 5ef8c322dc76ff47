/// A certificate for the ingress's proxies, and the state of its orders.
package struct IngressCertificate: Hashable, Sendable, Identifiable {
  package enum Source: UInt8, Sendable, CaseIterable {
    /// Ordered for as long as a service publishes its name.
    case automatic = 1
    /// By `certificate add`: ordered until it is deleted.
    case added
    /// Never ordered.
    case imported
  }

  package var id: Identifier<IngressCertificate>
  package var meta = Meta()
  /// The host names to order. The first identifies the certificate.
  package var names: [String]
  package var source: Source
  /// Nil for the HTTP challenge.
  package var dns: DNSChallenge?
  /// It is served until an order replaces it.
  package var issued: IssuedCertificate?
  /// Nil if the last order succeeded.
  package var failure: OrderFailure?
  /// Stored before an order starts, and cleared with its result.
  package var isOrdering = false
  /// A user asked for an order now.
  package var isRequested = false
  package var unknown = UnknownFields()

  package init(id: ID, names: [String], source: Source) {
    self.id = id
    self.names = names
    self.source = source
  }

  package var name: String { names.first ?? "" }
}
