import ClusterModel
import ClusterStore
import Lego
import ManagerCore

extension DNSChallenge {
  /// Validates the challenge and adds the default port to its resolvers. Only lego can tell if the provider exists.
  func validated() throws(WarrenError) -> DNSChallenge {
    let what = "DNS provider \(provider.quoted) cannot be used"
    let remedy = "choose another from 'lego dnshelp'"
    if provider.wholeMatch(of: /[a-z0-9][a-z0-9-]{0,39}/) == nil { throw .invalid(what, "it is not a code", remedy) }
    if provider == "manual" { throw .invalid(what, "it cannot renew unattended", remedy) }
    if provider == "exec" { throw .invalid(what, "it runs a program on the managers", "use httpreq") }
    if secret.isEmpty { throw .invalid(what, "it has no credentials", "name a secret with --secret") }
    if resolvers.count > 8 { throw .invalid(what, "it has \(resolvers.count) resolvers", "give at most 8") }
    var result = self
    result.resolvers = []
    for text in resolvers {
      guard text.wholeMatch(of: /[A-Za-z0-9.:\[\]-]{1,260}/) != nil,
        let address = HostPort(text) ?? HostPort("\(text):53"), address.port > 0
      else {
        throw .invalid("DNS resolver \(text.quoted) is not valid", "it is not HOST[:PORT]", "write 192.168.1.1:53")
      }
      result.resolvers.append(address.description)
    }
    return result
  }
}

extension SecretSealer {
  /// Returns the DNS provider's variables from the current version of its secret.
  func variables(of dns: DNSChallenge, in view: StoreView) throws -> [String: String] {
    // The error omits the secret's name, in case the user passed a credential as the name by mistake.
    guard let secret = try? view.findSecret(.secret, dns.secret) else {
      throw WarrenError(.notFound, "the secret of the DNS provider does not exist; see: warren secret list")
    }
    return try ProviderVariables.parse(try open(secret.currentValue, in: view).data ?? [], ofSecret: secret.name)
  }
}
