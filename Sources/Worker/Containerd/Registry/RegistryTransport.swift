import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import NIOCore
import NIOHTTP1
import NIOSSL
import RegistryHosts

/// Sends one request and follows its redirects. Credentials for one server never go to another.
struct RegistryTransport: Sendable {
  let connections: RegistryConnections
  let configuration: RegistryConfiguration

  /// - Parameters:
  ///   - first: the request. Redirects keep its headers (Accept, Range), but its body never goes to another server.
  ///   - sensitive: returns the private headers for an origin: Authorization, and any from hosts.toml.
  /// - Returns: the last response, and the URL that gave it.
  func send(
    _ first: HTTPClientRequest, endpoint: RegistryEndpoint, sensitive: (_ origin: String) async -> HTTPHeaders
  ) async throws -> (response: HTTPClientResponse, url: String) {
    let name = Self.authority(of: endpoint.origin)
    var url = first.url
    var keepsBody = true
    for _ in 0...5 {
      var request = keepsBody ? first : HTTPClientRequest(url: url)
      request.url = url
      if first.method == .HEAD { request.method = .HEAD }
      request.headers = first.headers
      request.headers.replaceOrAdd(name: "User-Agent", value: "warren")
      request.headers.add(contentsOf: await sensitive(Self.origin(of: url)))
      request.tlsConfiguration = try tls(of: url, for: endpoint).configuration()
      let response = try await execute(request, name: name)
      guard [301, 302, 303, 307, 308].contains(response.status.code) else { return (response, url) }
      guard let location = response.headers.first(name: "Location"), let next = Self.resolve(location, against: url)
      else {
        throw RegistryFailure(
          .unavailable, "the registry \(name) sent a redirect that leads nowhere: report it to its operator.")
      }
      guard !(url.hasPrefix("https://") && next.hasPrefix("http://")) else {
        throw RegistryFailure(
          .permissionDenied,
          "the registry \(name) redirects from https to http, which is refused: correct the registry.")
      }
      keepsBody = keepsBody && response.status.code >= 307 && Self.origin(of: next) == Self.origin(of: url)
      url = next
    }
    throw RegistryFailure(
      .unavailable, "the registry \(name) redirects more than 5 times: report it to its operator.")
  }

  /// Returns the TLS settings for `url`. If that is another server than `endpoint`, such as a redirect's target or a
  /// token server, its own settings from certs.d apply. The registry's CA certificates are trusted too, but the
  /// registry's client certificates are not sent.
  func tls(of url: String, for endpoint: RegistryEndpoint) throws -> RegistryTLS {
    let origin = Self.origin(of: url)
    if origin == endpoint.origin { return endpoint.tls }
    var tls = try configuration.tls(of: Self.authority(of: url))
    tls.authorities += endpoint.tls.authorities.filter { !tls.authorities.contains($0) }
    return tls
  }

  /// One request without redirects. Failures to connect and broken connections become `RegistryFailure`.
  private func execute(_ request: HTTPClientRequest, name: String) async throws -> HTTPClientResponse {
    // NIO crashes on a port that is out of range, and a registry can send any redirect or token URL. Parse with `URL`
    // to agree with the HTTP client: both treat a slash followed by a combining accent as a slash.
    guard URL(string: request.url)?.port ?? 0 <= UInt16.max else {
      let authority = Self.authority(of: request.url)
      throw RegistryFailure(
        .unavailable,
        "the registry \(name) leads to \(authority), whose port is too large: report it to its operator.")
    }
    let proxy = try configuration.proxies.proxy(for: request.url)
    do { return try await connections.client(through: proxy).execute(request, deadline: .distantFuture) } catch {
      try Task.checkCancellation()
      let host = Self.authority(of: request.url)
      let problem = ConnectionProblem(error)
      var failure = problem.failure(host: host, registry: name, proxy: proxy, cause: error)
      if problem == .untrusted, proxy == nil,
        let why = await CertificateDiagnosis.words(for: request.url, server: RegistryFailure.server(host, of: name))
      {
        failure.error.message = why
      }
      throw failure
    }
  }

  /// `host` or `host:port`, in lower case and with the default port left out.
  static func authority(of url: String) -> String { String(origin(of: url).drop { $0 != ":" }.dropFirst(3)) }

  /// `scheme://host:port` with the default port left out.
  static func origin(of url: String) -> String {
    guard let separator = url.firstRange(of: "://") else { return url }
    let scheme = url[..<separator.lowerBound].lowercased()
    var authority = url[separator.upperBound...].prefix { $0 != "/" && $0 != "?" && $0 != "#" }.lowercased()
    let defaultPort = scheme == "https" ? ":443" : ":80"
    if authority.hasSuffix(defaultPort) { authority.removeLast(defaultPort.count) }
    return "\(scheme)://\(authority)"
  }

  /// Resolves a redirect's location: an absolute URL, `//host/path`, `/path` or a relative path. Nil unless http(s).
  static func resolve(_ location: String, against url: String) -> String? {
    if location.hasPrefix("http://") || location.hasPrefix("https://") { return location }
    guard let separator = url.firstRange(of: "://"), location.firstRange(of: "://") == nil || location.hasPrefix("/")
    else { return nil }
    if location.hasPrefix("//") { return url[..<separator.lowerBound] + ":" + location }
    let authorityEnd = url[separator.upperBound...].firstIndex { $0 == "/" || $0 == "?" } ?? url.endIndex
    if location.hasPrefix("/") { return url[..<authorityEnd] + location }
    let path = url[..<(url.firstIndex(of: "?") ?? url.endIndex)]
    guard let slash = path.lastIndex(of: "/"), slash >= authorityEnd else { return nil }
    return path[...slash] + location
  }
}
