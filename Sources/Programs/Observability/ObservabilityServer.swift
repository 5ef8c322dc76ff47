import ClusterModel
import HTTPServing
import HTTPTypes
import HummingbirdCore
package import Listeners
package import Logging
import NIOCore
import ServiceLifecycle

/// Serves `/metrics`, `/health`, `/ready` and `/live` over HTTP/1.1.
package struct ObservabilityServer: Service {
  static let connectionLimit = 64

  let host: String
  /// 0 means any free port.
  let port: Int
  /// Whether the node fails if the address is in use. If false, the node then runs without this server.
  let isRequired: Bool
  /// The listeners on the default port and on the second port, which no task can take. Nil for a custom address.
  let ports: YieldingListener?
  let pages: ObservabilityPages
  let logger: Logger
  /// The timeout for an idle connection, and for producing a response.
  let patience: Duration
  /// Called with the port once the server is listening.
  let onListening: @Sendable (Int) -> Void

  package init(
    host: String, port: Int, isRequired: Bool, ports: YieldingListener? = nil, pages: ObservabilityPages,
    logger: Logger, patience: Duration = .seconds(10), onListening: @escaping @Sendable (Int) -> Void = { _ in }
  ) {
    self.patience = patience
    self.onListening = onListening
    self.host = host
    self.port = port
    self.isRequired = isRequired
    self.ports = ports
    self.pages = pages
    self.logger = logger
  }

  package func run() async throws {
    guard let listener = try ports?.second ?? listen() else { return try await gracefulShutdown() }
    let address = ports?.name ?? "\(host):\(listener.port)"
    logger.info("observability.listening", metadata: ["address": "\(address)"])
    onListening(listener.port)
    let server = HTTPServer(connectionLimit: Self.connectionLimit, timeout: patience, logger: logger) { request in
      let answer = await pages.answer(method: request.method, uri: request.uri.string)
      var response = Response(answer.status, type: answer.contentType, text: answer.body)
      if answer.status == .methodNotAllowed { response.headers[.allow] = "GET, HEAD" }
      return response
    }
    try await cancelWhenGracefulShutdown {
      try await server.run(on: listener.descriptor) { ports?.serve(through: $0) }
    }
  }

  private func listen() throws -> TCPListener? {
    do {
      let address =
        host.isEmpty || IPAddressText.isValid(host)
        ? host : try SocketAddress.makeAddressResolvingHost(host, port: port).ipAddress
      return try TCPListener(host: address == "::" ? "" : address ?? host, port: port, for: .metrics)
    } catch {
      let failure = WarrenError(
        .failedPrecondition,
        "Cannot serve metrics and health on \(host):\(port); free that address, or choose another with --metrics-addr (off: none)",
        cause: error)
      guard !isRequired else { throw failure }
      logger.warning("observability.off", metadata: ["error": "\(failure)"])
      return nil
    }
  }
}
