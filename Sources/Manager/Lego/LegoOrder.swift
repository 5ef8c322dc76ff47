package import ClusterModel

/// The inputs of one run of lego.
package struct LegoOrder: Sendable {
  package var names: [String]
  package var settings: IngressSettings
  /// The ACME account's private key, in PEM format.
  package var accountKey: String
  /// The settings of the DNS challenge; nil if the HTTP challenge is used.
  package var dns: DNSChallenge?
  /// The DNS provider's variables.
  package var variables: [String: String] = [:]

  package init(names: [String], settings: IngressSettings, accountKey: String) {
    self.names = names
    self.settings = settings
    self.accountKey = accountKey
  }
}
