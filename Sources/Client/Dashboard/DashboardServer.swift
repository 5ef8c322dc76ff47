package import ClusterModel
import ClusterSecurity
import ClusterTLS
import HTTPServing
import HummingbirdCore
import Logging
import NIOCore
import NIOSSL
import X509

/// Serves the dashboard with a login, over HTTPS.
package struct DashboardServer: Sendable {
  /// The server process's whole configuration. By design it has no node key or other credential that a manager accepts.
  package struct Configuration: Codable, Equatable, Sendable {
    package var listen = ""
    /// The certificate chain and its key, in PEM.
    package var chain = ""
    package var key = ""
    /// The keys that encrypt invitation codes and login tokens, in the format of `SealingKeyring.text`.
    package var loginKeys = ""
    package var cluster = ""
    /// The root certificates of the cluster, in DER.
    package var roots: [[UInt8]] = []
    /// The API address of the manager on this machine.
    package var manager = ""

    package init() {}
  }

  /// The most concurrent connections. It allows for three per visible browser tab, with room to spare for
  /// unauthenticated clients, which are disconnected when idle.
  private static let connectionLimit = 2048

  private let routes: LoginRoutes
  private let tls: NIOSSLContext

  package init(_ configuration: Configuration, now: @escaping @Sendable () -> Timestamp) throws {
    let roots = try TrustBundle(rootsDER: configuration.roots).roots
    let logins = BrowserLogins(
      keys: try SealingKeyring(text: configuration.loginKeys),
      verifier: CertificateVerifier(cluster: ClusterID(configuration.cluster), roots: roots),
      manager: try HostPort(manager: configuration.manager), now: now)
    routes = LoginRoutes(logins: logins)
    var settings = TLSConfiguration.makeServerConfiguration(
      certificateChain: try NIOSSLCertificate.fromPEMBytes(Array(configuration.chain.utf8)).map { .certificate($0) },
      privateKey: .privateKey(try NIOSSLPrivateKey(bytes: Array(configuration.key.utf8), format: .pem)))
    settings.minimumTLSVersion = .tlsv12
    settings.applicationProtocols = ["http/1.1"]
    // The server does not verify client certificates, so skip loading the system's root certificates.
    settings.trustRoots = .certificates([])
    tls = try NIOSSLContext(configuration: settings)
  }

  /// Serves the dashboard until the task is cancelled. Requests are not logged.
  package func run(on descriptor: CInt, listening: @Sendable () -> Void) async throws {
    let logger = Logger(label: "dashboard") { _ in SwiftLogNoOpLogHandler() }
    var server = HTTPServer(connectionLimit: Self.connectionLimit, timeout: .seconds(10), logger: logger) {
      await routes.respond(to: $0.head)
    }
    server.prepare = {
      try $0.pipeline.syncOperations.addHandlers(PlainHTTPRefusal(), NIOSSLServerHandler(context: tls))
    }
    try await server.run(on: descriptor) { _ in listening() }
  }
}
