import ClusterModel
package import ClusterSecurity
import Crypto
import NIOConcurrencyHelpers
import NIOCore
import NIOSSL

/// Holds this process's TLS credentials, which can be replaced at any time. A replacement applies to new incoming and
/// outgoing connections, and does not affect open connections.
package final class CurrentCredentials: Sendable {
  private struct State {
    var credentials: NodeCredentials?
    var server: NIOSSLContext?
    var client: NIOSSLContext?
    var followers: [AsyncStream<NodeCredentials>.Continuation] = []
  }

  private let state: NIOLockedValueBox<State>

  package init(_ credentials: NodeCredentials?) { state = NIOLockedValueBox(State(credentials: credentials)) }

  package var value: NodeCredentials? { state.withLockedValue { $0.credentials } }

  package func replace(_ credentials: NodeCredentials) {
    state.withLockedValue { state in
      (state.credentials, state.server, state.client) = (credentials, nil, nil)
      for follower in state.followers { follower.yield(credentials) }
    }
  }

  /// Yields the new credentials after each replacement, so that a caller can keep its own copy up to date.
  package func replacements() -> AsyncStream<NodeCredentials> {
    let (stream, continuation) = AsyncStream.makeStream(of: NodeCredentials.self, bufferingPolicy: .bufferingNewest(1))
    state.withLockedValue { $0.followers.append(continuation) }
    return stream
  }

  /// The TLS context for incoming connections. A client certificate is optional, and `ConnectionGate` verifies it.
  func serverContext() throws -> NIOSSLContext {
    try state.withLockedValue { state in
      if let context = state.server { return context }
      guard let credentials = state.credentials else { throw Self.missing }
      let (chain, key) = try credentials.encoded
      var configuration = TLSConfiguration.makeServerConfiguration(certificateChain: chain, privateKey: key)
      configuration.restrict()
      configuration.certificateVerification = .optionalVerification
      let context = try NIOSSLContext(configuration: configuration)
      state.server = context
      return context
    }
  }

  /// The TLS context for connections to managers.
  func clientContext() throws -> NIOSSLContext {
    try state.withLockedValue { state in
      if let context = state.client { return context }
      guard let credentials = state.credentials else { throw Self.missing }
      var configuration = TLSConfiguration.makeClientConfiguration()
      let (chain, key) = try credentials.encoded
      configuration.certificateChain = chain
      configuration.privateKey = key
      configuration.restrict()
      let context = try NIOSSLContext(configuration: configuration)
      state.client = context
      return context
    }
  }

  private static let missing = WarrenError(
    .failedPrecondition,
    "this node has no certificate to connect with; its log says why; restore a copy of its data directory, or join again"
  )
}

extension TLSConfiguration {
  /// Requires TLS 1.3 and HTTP/2. No roots are set, because Warren's own callback verifies the peer, not the library.
  mutating func restrict() {
    minimumTLSVersion = .tlsv13
    applicationProtocols = ["h2"]
    trustRoots = .certificates([])
    certificateVerification = .noHostnameVerification
    shutdownTimeout = .milliseconds(200)
  }
}

extension NodeCredentials {
  fileprivate var encoded: ([NIOSSLCertificateSource], NIOSSLPrivateKeySource) {
    get throws {
      let chain = try chain.map {
        NIOSSLCertificateSource.certificate(try NIOSSLCertificate(bytes: $0.der, format: .der))
      }
      return (chain, .privateKey(try NIOSSLPrivateKey(bytes: Array(key.derRepresentation), format: .der)))
    }
  }
}
