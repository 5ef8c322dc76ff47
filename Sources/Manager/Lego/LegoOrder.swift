package import ClusterModel

/// All that one run of lego needs.
package struct LegoOrder: Sendable {
  package var names: [String]
  package var settings: IngressSettings
  /// PEM.
  package var accountKey: String
  /// Nil for the HTTP challenge.
  package var dns: DNSChallenge?
  /// The DNS provider's variables.
  package var variables: [String: String] = [:]

  package init(names: [String], settings: IngressSettings, accountKey: String) {
    self.names = names
    self.settings = settings
    self.accountKey = accountKey
  }
}
