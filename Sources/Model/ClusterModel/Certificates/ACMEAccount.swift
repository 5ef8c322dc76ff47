/// The cluster's account at ACME servers. A cluster has at most one.
package struct ACMEAccount: Hashable, Sendable, Identifiable {
  /// A recent certificate order, kept for as long as it counts towards the ACME server's rate limits.
  package struct Order: Hashable, Sendable {
    package var names: [String]
    package var server: String
    package var startedAt: Timestamp
    /// The lifetime of the issued certificate. Nil if the order failed, or if its result is unknown.
    package var lifetime: Duration?

    package init(names: [String], server: String, startedAt: Timestamp) {
      self.names = names
      self.server = server
      self.startedAt = startedAt
    }
  }

  package var id: Identifier<ACMEAccount>
  package var meta = Meta()
  package var email = ""
  package var sealedKey: [UInt8] = []
  /// The thumbprint of the public key (RFC 7638).
  package var thumbprint = ""
  /// Recent orders. They are kept with the account, so that deleting a certificate does not reset its rate limits.
  package var orders: [Order] = []
  package var unknown = UnknownFields()

  package init(id: ID) { self.id = id }
}
