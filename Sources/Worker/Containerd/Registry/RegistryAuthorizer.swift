import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import NIOCore
import NIOHTTP1
import RegistryHosts

/// Turns a registry's `WWW-Authenticate` challenges into `Authorization` headers, and caches them for one pull.
/// https://distribution.github.io/distribution/spec/auth/token/
actor RegistryAuthorizer {
  private struct Key: Hashable {
    var origin: String
    var repository: String
  }

  private struct TokenAnswer: Decodable {
    var token: String?
    var access_token: String?
  }

  private let transport: RegistryTransport
  private let credentials: DockerCredentials
  private var answers: [Key: String] = [:]

  init(transport: RegistryTransport, credentials: DockerCredentials) {
    self.transport = transport
    self.credentials = credentials
  }

  /// The Authorization header that worked last time.
  func authorization(for origin: String, repository: String) -> String? {
    answers[Key(origin: origin, repository: repository)]
  }

  /// Answers a server's challenges, using only the credentials for that server. After a redirect to another server, the
  /// registry's credentials must never be sent to the token service that the other server names.
  /// - Parameters:
  ///   - origin: the server that sent the challenges: `endpoint`, or the target of its redirect.
  ///   - rejected: the Authorization header the server has just refused, nil if none was sent.
  /// - Returns: whether `authorization` now has a header worth trying.
  func answer(
    _ challenges: [AuthChallenge], from origin: String, via endpoint: RegistryEndpoint, registry: String,
    repository: String,
    rejected: String?
  ) async throws -> Bool {
    let key = Key(origin: origin, repository: repository)
    if let known = answers[key], known != rejected { return true }
    // A mirror entry may be the registry itself: hosts.toml often lists the registry to set a CA or plain HTTP.
    let isRegistry =
      origin == endpoint.origin
      && (endpoint.mirrorOf == nil || endpoint.authority == RegistryEndpoint(registry: registry).authority)
    let host = origin == endpoint.origin ? endpoint.authority : RegistryTransport.authority(of: origin)
    func accepts(_ credential: RegistryCredential?) async throws -> Bool {
      let answer = try await header(for: challenges, of: key, credential: credential, endpoint: endpoint)
      guard let answer, answer != rejected else { return false }
      answers[key] = answer
      return true
    }
    guard isRegistry, let login = transport.configuration.login else {
      return try await accepts(try await credentials.credential(for: isRegistry ? registry : host))
    }
    var refusal: RegistryFailure?
    do {
      if try await accepts(login) { return true }
    } catch let failure as RegistryFailure where failure.error.code == .unauthenticated { refusal = failure }
    // Fall back to the node's Docker credentials, because the cluster's login can expire (after 12 hours for ECR).
    if let own = try? await credentials.credential(for: registry) { return try await accepts(own) }
    if let refusal { throw refusal }
    return false
  }

  private func header(
    for challenges: [AuthChallenge], of key: Key, credential: RegistryCredential?, endpoint: RegistryEndpoint
  ) async throws -> String? {
    if let bearer = challenges.first(where: { $0.scheme == "bearer" }) {
      return "Bearer " + (try await token(for: bearer, of: key, credential: credential, endpoint: endpoint))
    }
    guard challenges.contains(where: { $0.scheme == "basic" }), case .basic(let user, let password)? = credential else {
      return nil
    }
    return Self.basic(user, password)
  }

  private func token(
    for challenge: AuthChallenge, of key: Key, credential: RegistryCredential?, endpoint: RegistryEndpoint
  ) async throws -> String {
    let (asker, repository) = (RegistryTransport.authority(of: key.origin), key.repository)
    guard let realm = challenge.parameters["realm"], realm.hasPrefix("https://") || realm.hasPrefix("http://") else {
      throw refusal("the registry \(asker) asks for a token but names no place to get it: report it to its operator.")
    }
    guard credential == nil || realm.hasPrefix("https://") || key.origin.hasPrefix("http://") else {
      throw refusal(
        "the registry \(asker) wants credentials sent to \(realm) without TLS, which is refused: correct the registry.")
    }
    let fields = [
      ("service", challenge.parameters["service"]),
      ("scope", challenge.parameters["scope"] ?? "repository:\(repository):pull"),
      ("client_id", "warren"),
    ].compactMap { name, value in value.map { (name, $0) } }
    var request = HTTPClientRequest(url: realm)
    var login = HTTPHeaders()
    if case .identityToken(let token)? = credential {
      request.method = .POST
      request.headers.add(name: "Content-Type", value: "application/x-www-form-urlencoded")
      request.body = .bytes(
        ByteBuffer(string: Self.form(fields + [("grant_type", "refresh_token"), ("refresh_token", token)])))
    } else {
      request.url += (realm.contains("?") ? "&" : "?") + Self.form(fields)
      if case .basic(let user, let password)? = credential {
        login.add(name: "Authorization", value: Self.basic(user, password))
      }
    }
    let host = RegistryTransport.authority(of: realm)
    let (response, _) = try await transport.send(request, endpoint: endpoint) { @Sendable [login] origin in
      origin == RegistryTransport.origin(of: realm) ? login : [:]
    }
    let body: ByteBuffer
    do { body = try await response.body.collect(upTo: 1 << 20) } catch {
      try Task.checkCancellation()
      throw RegistryFailure.truncated("a token", from: RegistryFailure.server(host, of: asker), error)
    }
    guard response.status == .ok else {
      throw RegistryFailure.answered(
        response.status, headers: response.headers, body: Array(body.readableBytesView), endpoint: asker,
        subject: "a token for \(repository)")
    }
    let parsed = try? JSONDecoder().decode(TokenAnswer.self, from: Data(body.readableBytesView))
    guard let token = parsed?.token ?? parsed?.access_token, !token.isEmpty else {
      throw refusal(
        "the token server \(host) of the registry \(asker) gave an answer without a token: report it to its operator.")
    }
    return token
  }

  private func refusal(_ message: String) -> RegistryFailure {
    RegistryFailure(.unauthenticated, message)
  }

  private static func basic(_ user: String, _ password: String) -> String {
    "Basic " + Data("\(user):\(password)".utf8).base64EncodedString()
  }

  /// `application/x-www-form-urlencoded`
  private static func form(_ fields: [(String, String)]) -> String {
    fields.map { "\($0.percentEncoded())=\($1.percentEncoded())" }.joined(separator: "&")
  }
}
