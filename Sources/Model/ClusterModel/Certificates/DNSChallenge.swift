/// The settings of a DNS-01 challenge, in which lego proves control of a name with a DNS record.
package struct DNSChallenge: Hashable, Sendable {
  /// lego's code for the DNS provider.
  package var provider: String
  /// The name of the secret that holds the DNS provider's variables; empty if there is none. Each certificate order
  /// reads the secret's current version.
  package var secret = ""
  /// The DNS resolvers to use, as `HOST:PORT`. If empty, the resolvers of the leader's machine are used.
  package var resolvers: [String] = []
  /// Whether to skip waiting until the zone's authoritative servers have the challenge record.
  package var skipsPropagationCheck = false

  package init(provider: String) { self.provider = provider }
}
