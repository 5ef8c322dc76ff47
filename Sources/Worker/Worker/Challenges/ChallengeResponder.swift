package import ClusterModel
import Glibc
import HTTPServing
import HTTPTypes
import HummingbirdCore
package import Logging
import Sockets

/// Answers ACME HTTP challenges for the node's proxy, on the loopback interface of the proxy's network namespace.
///
/// The answer is the token plus the account key's thumbprint (RFC 8555, 8.1), so the node needs no record of pending
/// orders. The answer is useful only to the holder of the account key.
///
/// The proxy also asks this server whether the node is healthy enough to receive traffic (`AddressFitness`).
package actor ChallengeResponder: NodeReconciler {
  private let namespace: @Sendable (_ containerID: String) -> String
  private let isFit: @Sendable () async -> Bool
  private let logger: Logger
  private var thumbprint: String?
  private var servers: [String: Task<Void, Never>] = [:]

  /// - Parameter namespace: the path of a container's network namespace.
  package init(
    namespace: @escaping @Sendable (_ containerID: String) -> String,
    isFit: @escaping @Sendable () async -> Bool = { true }, logger: Logger
  ) {
    self.namespace = namespace
    self.isFit = isFit
    self.logger = logger
  }

  package func take(_ state: Assignment) async {
    if state.isComplete || state.ingress.removed.contains(IngressRecord.account(thumbprint: "").id) { thumbprint = nil }
    for case .account(let current) in state.ingress.updated { thumbprint = current }
  }

  package func run() async {
    while (try? await Task.sleep(for: .seconds(86_400))) != nil {}
    for id in servers.keys { await release(id) }
  }

  package func restore(_ running: [AdoptedContainer]) async -> Set<String> {
    for adopted in running { serve(adopted.container) }
    return []
  }

  package func transition(_ container: TaskContainer, to stage: ContainerStage) async {
    switch stage {
    case .starting, .serving: serve(container)
    case .notServing, .stopping: break
    // Close the server, because its open socket would keep the network namespace alive.
    case .removing: await release(container.id)
    }
  }

  package func release(_ containerID: String) async {
    let server = servers.removeValue(forKey: containerID)
    server?.cancel()
    await server?.value
  }

  /// Returns the key authorization for a challenge path. Only base64url tokens are echoed, so that nobody can inject
  /// content under the site's name.
  func answer(toPath path: String) -> String? {
    guard let thumbprint, path.unicodeScalars.allSatisfy(\.isASCII),
      let match = path.wholeMatch(of: /\/\.well-known\/acme-challenge\/([A-Za-z0-9_-]{1,256})/)
    else { return nil }
    return "\(match.1).\(thumbprint)"
  }

  private func serve(_ container: TaskContainer) {
    guard container.task.isIngressProxy, servers[container.id] == nil else { return }
    let path = container.task.spec.network == .host ? nil : namespace(container.id)
    let server = HTTPServer(connectionLimit: 256, timeout: .seconds(10), logger: logger) { request in
      if request.uri.path == IngressProxy.fitnessPath {
        return Response(await self.isFit() ? .ok : .serviceUnavailable, type: "text/plain", text: "")
      }
      if request.uri.path == IngressProxy.refusalPath {
        return Response(.forbidden, type: "text/plain", text: PrivateNames.refusal)
      }
      let answer = await self.answer(toPath: request.uri.path)
      return Response(answer == nil ? .notFound : .ok, type: "text/plain", text: answer ?? "no such challenge\n")
    }
    servers[container.id] = Task { [logger] in
      var backoff = ExponentialBackoff(.seconds(1)...(.seconds(60)))
      repeat {
        do { try await server.run(on: try Self.listen(in: path)) } catch {
          logger.warning("ingress.challenges-not-served", metadata: ["error": "\(error)"])
        }
      } while (try? await Task.sleep(for: backoff.next())) != nil
    }
  }

  private static func listen(in namespace: String?) throws -> CInt {
    let socket = try Socket(AF_INET, .stream, in: namespace)
    socket.set(SO_REUSEADDR, to: CInt(1))
    try socket.bind(to: RawAddress(IPv4Address(bytes: [127, 0, 0, 1]), port: IngressProxy.challengePort))
    try socket.listen()
    let descriptor = withExtendedLifetime(socket) { fcntl($0.descriptor, F_DUPFD_CLOEXEC, 0) }
    if descriptor < 0 { throw SystemError() }
    return descriptor
  }
}
