/// The settings of a DNS-01 challenge, in which lego proves control of a name with a DNS record.
package struct DNSChallenge: Hashable, Sendable {
  /// lego's code for the DNS provider.
  package var provider: String
  /// The name of a secret with the provider's variables; empty for none. Each order reads its current version.
  package var secret = ""
  /// The DNS resolvers to use, as `HOST:PORT`. Empty means the leader's own.
  package var resolvers: [String] = []
  /// Do not wait until the zone's authoritative servers have the record.
  package var skipsPropagationCheck = false

  package init(provider: String) { self.provider = provider }
}
