import AsyncHTTPClient
import ClusterModel
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import OCI
import RegistryHosts

/// Reads images of one registry, through its mirrors, for the duration of one pull.
///
/// https://github.com/opencontainers/distribution-spec/blob/main/spec.md
package struct RegistryClient: Sendable {
  /// Sleeps between retries.
  package typealias Pause = @Sendable (Duration) async throws -> Void

  /// How servers and proxies refuse a request for a part of a blob: RFC 9110, sections 14.2 and 15.5.17.
  private static let refusalsOfRange: Set<UInt> = [400, 403, 405, 416, 501]

  let registry: String
  let endpoints: [RegistryEndpoint]
  let retry: RetryPolicy
  private let transport: RegistryTransport
  private let authorizer: RegistryAuthorizer
  private let pause: Pause
  private let onRetry: @Sendable (WarrenError) -> Void
  /// Whether a request has succeeded. From then on, the name and the login are known to be right.
  private let hasAnswered = NIOLockedValueBox(false)

  private init(
    registry: String, configuration: RegistryConfiguration, connections: RegistryConnections, pause: @escaping Pause
  ) throws {
    self.registry = registry
    endpoints = try configuration.endpoints(for: registry)
    retry = configuration.retry
    transport = RegistryTransport(connections: connections, configuration: configuration)
    authorizer = RegistryAuthorizer(
      transport: transport, credentials: DockerCredentials(path: configuration.dockerConfigPath))
    self.pause = pause
    onRetry = configuration.onRetry
  }

  /// Runs `body` with a client, and then closes all its connections. Nothing is kept between pulls.
  package static func withClient<R: Sendable>(
    for registry: String, _ configuration: RegistryConfiguration,
    pause: @escaping Pause = { try await Task.sleep(for: $0) },
    _ body: (RegistryClient) async throws -> R
  ) async throws -> R {
    let connections = RegistryConnections()
    do {
      let result = try await body(
        RegistryClient(registry: registry, configuration: configuration, connections: connections, pause: pause))
      await connections.shutdown()
      return result
    } catch {
      await connections.shutdown()
      throw error
    }
  }

  /// Runs `attempt` until it works, fails for good, or has failed too often without progress.
  /// - Parameter progress: a counter, such as the bytes received. Whenever it grows, the failure count is reset.
  func retrying<R: Sendable>(progress: @Sendable () -> Int64 = { 0 }, _ attempt: () async throws -> R) async throws -> R
  {
    var failures = 0
    var reached = progress()
    while true {
      do { return try await attempt() } catch let failure as RegistryFailure {
        try Task.checkCancellation()
        if progress() > reached { (failures, reached) = (0, progress()) }
        failures += 1
        let isOutage = failure.mayBeOutage && hasAnswered.withLockedValue { $0 }
        let isAbsent = failure.mayBeOutage && !isOutage
        guard failure.isTransient || isOutage, retry.awaitsContact || !isAbsent,
          let delay = retry.delay(
            afterFailures: failures, isOutage: isOutage, retryAfter: failure.retryAfter, random: .random(in: 0..<1))
        else {
          var error = failure.error
          if failure.mayBeOutage { error.reason = .registryAway }
          throw error
        }
        onRetry(failure.error)
        try await pause(delay)
      }
    }
  }

  /// Sends the request to each server that has `capability`, in order, until `body` handles a response without failing.
  func get<R: Sendable>(
    _ resource: String, of repository: String, subject: String, capability: RegistryEndpoint.Capability,
    headers: HTTPHeaders,
    method: HTTPMethod = .GET, _ body: (HTTPClientResponse, RegistryEndpoint) async throws -> R
  ) async throws -> R {
    let able = endpoints.filter { $0.capabilities.contains(capability) }
    var failures: [RegistryFailure] = []
    var overTLS: [String: RegistryFailure] = [:]
    for endpoint in able {
      do {
        var (response, url) = try await authorized(endpoint, method, resource, repository: repository, headers: headers)
        func refusal() async -> RegistryFailure {
          let text = try? await response.body.collect(upTo: 1 << 16)
          let isRedirected = RegistryTransport.origin(of: url) != endpoint.origin
          return RegistryFailure.answered(
            response.status, headers: response.headers, body: text.map { Array($0.readableBytesView) } ?? [],
            endpoint: endpoint.authority, subject: subject,
            redirectedTo: isRedirected ? RegistryTransport.authority(of: url) : nil)
        }
        var refusalOfRange: RegistryFailure?
        if headers.contains(name: "Range"), Self.refusalsOfRange.contains(response.status.code) {
          refusalOfRange = await refusal()
          var whole = headers
          whole.remove(name: "Range")
          (response, url) = try await authorized(endpoint, method, resource, repository: repository, headers: whole)
        }
        guard (200...299).contains(response.status.code) else { throw await refusal() }
        let result: R
        // If the whole blob breaks off too, give up: each further attempt would fetch the stored bytes again.
        do { result = try await body(response, endpoint) } catch let error as RegistryFailure {
          refusalOfRange?.isPartial = error.isPartial
          throw refusalOfRange ?? error
        }
        hasAnswered.withLockedValue { $0 = true }
        return result
      } catch let error as RegistryFailure {
        guard !error.isPartial else { throw error }
        if endpoint.scheme == .https {
          overTLS[endpoint.authority] = error
        } else if let first = overTLS[endpoint.authority], !first.isUnanswered || error.expectsTLS {
          // Plain HTTP was only the fallback for a server without TLS, and this one has it.
          continue
        }
        failures.append(error)
      }
    }
    // Prefer an error response, which says more about the image than a connection failure does.
    guard var failure = failures.last(where: { !$0.isUnanswered }) ?? failures.last else {
      throw RegistryFailure(
        .failedPrecondition,
        "no server is configured to \(capability.rawValue) images of \(registry): "
          + "correct certs.d/\(registry)/hosts.toml.")
    }
    // The last server is the registry itself. If it was unreachable, retry if any server's failure was transient.
    if failures.last?.isUnanswered == true {
      failure.isTransient = failures.contains { $0.isTransient }
      failure.mayBeOutage = failures.contains { $0.mayBeOutage }
    }
    throw failure
  }

  private func authorized(
    _ endpoint: RegistryEndpoint, _ method: HTTPMethod, _ resource: String, repository: String, headers: HTTPHeaders
  ) async throws -> (response: HTTPClientResponse, url: String) {
    var request = HTTPClientRequest(url: endpoint.url(repository: repository, resource))
    request.headers = headers
    request.method = method
    // Authenticate up to twice with the registry, as its token may expire, and twice more with a redirect's target.
    var attempt = 0
    while true {
      attempt += 1
      var sent: String?
      let (response, url) = try await transport.send(request, endpoint: endpoint) { origin in
        var sensitive = HTTPHeaders(origin == endpoint.origin ? endpoint.headers.map { ($0.name, $0.value) } : [])
        sent = await authorizer.authorization(for: origin, repository: repository)
        if let sent { sensitive.replaceOrAdd(name: "Authorization", value: sent) }
        return sensitive
      }
      let origin = RegistryTransport.origin(of: url)
      guard response.status == .unauthorized, attempt <= (origin == endpoint.origin ? 2 : 4),
        try await authorizer.answer(
          response.headers["WWW-Authenticate"].flatMap(AuthChallenge.parse), from: origin, via: endpoint,
          registry: registry,
          repository: repository, rejected: sent)
      else { return (response, url) }
    }
  }
}
