import ClusterModel

/// One server that can be asked for the images of a registry: the registry itself or a mirror of it.
package struct RegistryEndpoint: Hashable, Sendable {
  package enum Capability: String, Hashable, Sendable {
    /// The server may be asked for content by digest.
    case pull
    /// The server may be asked to resolve a tag.
    case resolve
    case push
    case referrers
  }

  package struct Header: Hashable, Sendable {
    package var name: String
    package var value: String
  }

  package enum Scheme: String, Hashable, Sendable { case http, https }

  package var scheme: Scheme
  /// `host` or `host:port`.
  package var authority: String
  /// The URL prefix before `/<repository>/manifests/…`. It is `/v2` unless hosts.toml overrides it.
  package var path = "/v2"
  package var capabilities: Set<Capability> = [.pull, .resolve]
  package var tls = RegistryTLS()
  package var headers: [Header] = []
  /// The registry that this server mirrors. It is sent as `ns=`, because one mirror may serve several registries.
  package var mirrorOf: String?

  /// - Parameter authority: the host and optional port. `docker.io` is replaced by Docker Hub's actual registry host.
  package init(scheme: Scheme, authority: String) {
    self.scheme = scheme
    self.authority = authority == "docker.io" ? "registry-1.docker.io" : authority
  }

  /// - Parameter url: `https://host[:port][/path]`; without a scheme https is meant.
  /// - Throws: `WarrenError` if `url` is not of that form.
  init(url: String) throws {
    var rest = Substring(url)
    var scheme = Scheme.https
    if let separator = url.firstRange(of: "://") {
      guard let named = Scheme(rawValue: url[..<separator.lowerBound].lowercased()) else {
        throw WarrenError(.invalidArgument, "\"\(url)\" is not an http or https URL.")
      }
      scheme = named
      rest = url[separator.upperBound...]
    }
    let authority = rest.prefix { $0 != "/" }
    guard !authority.isEmpty, !authority.contains("@"), authority.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else {
      throw WarrenError(.invalidArgument, "\"\(url)\" is not a URL of the form https://host[:port].")
    }
    self.init(scheme: scheme, authority: String(authority))
    var tail = rest.dropFirst(authority.count)
    while tail.last == "/" { tail = tail.dropLast() }
    if !tail.isEmpty { path = tail.hasSuffix("/v2") ? String(tail) : tail + "/v2" }
  }

  /// Creates the default endpoint for a registry that has no configuration: https, or http for a loopback address.
  package init(registry: String) {
    self.init(scheme: Self.isLoopback(registry) && !registry.hasSuffix(":443") ? .http : .https, authority: registry)
  }

  private static func isLoopback(_ authority: String) -> Bool {
    if authority.hasPrefix("[") { return authority.prefix { $0 != "]" } == "[::1" }
    let host = authority.prefix { $0 != ":" }
    return host == "localhost" || IPv4Address(host)?.bytes.first == 127
  }
}
