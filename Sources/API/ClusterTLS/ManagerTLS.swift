package import ClusterModel
package import ClusterSecurity
import NIOConcurrencyHelpers
package import NIOCore
import NIOSSL

/// The client's TLS settings for a connection to a manager: which servers it trusts, and which certificate it presents.
package struct ManagerTLS: Sendable {
  private enum Trust: Sendable {
    case cluster(CurrentCredentials)
    case anonymous(CertificateVerifier)
    case pinned(PinnedAuthority, believed: @Sendable () -> Void)
  }

  private let trust: Trust
  private let now: @Sendable () -> Timestamp
  /// The time limit from the first packet to the end of the handshake.
  package let patience: Duration

  package static let usualPatience = Duration.seconds(5)

  /// Creates the settings for a client with a certificate. Managers are verified against the credentials' roots.
  package init(
    _ credentials: CurrentCredentials, patience: Duration = usualPatience, now: @escaping @Sendable () -> Timestamp
  ) {
    trust = .cluster(credentials)
    self.patience = patience
    self.now = now
  }

  /// Presents no certificate, and trusts the managers that the verifier accepts.
  package init(anonymousWith verifier: CertificateVerifier, now: @escaping @Sendable () -> Timestamp) {
    trust = .anonymous(verifier)
    patience = Self.usualPatience
    self.now = now
  }

  /// Creates the settings for a joining node. It has no certificate, and verifies managers by the CA hash in its token.
  /// - Parameter believed: called once a manager is verified. Nothing is sent to the manager before that.
  package init(
    joiningWith token: JoinSecret, patience: Duration = usualPatience, now: @escaping @Sendable () -> Timestamp,
    believed: @escaping @Sendable () -> Void = {}
  ) {
    trust = .pinned(PinnedAuthority(token), believed: believed)
    self.patience = patience
    self.now = now
  }

  /// Adds TLS at the front of the pipeline. Call this on the channel's event loop, before it connects.
  /// - Parameter failures: records why connections fail.
  package func secure(_ channel: any Channel, failures: DialFailures? = nil) throws {
    let refusal = NIOLockedValueBox<WarrenError?>(nil)
    let tls = try NIOSSLClientHandler(context: context(), serverHostname: NodeIdentity.serverName(of: .manager)) {
      presented, promise in
      promise.completeWithTask {
        do {
          try await check(try presented.map { try $0.toDERBytes() })
          return .certificateVerified(VerificationMetadata(nil))
        } catch {
          refusal.withLockedValue {
            $0 = (error as? WarrenError) ?? WarrenError(.unauthenticated, "the peer's certificate cannot be read")
          }
          return .failed
        }
      }
    }
    try channel.pipeline.syncOperations.addHandlers(
      [tls, DialWatch(refusal: refusal, failures: failures, patience: TimeAmount(patience))], position: .first)
  }

  private func context() throws -> NIOSSLContext {
    switch trust {
    case .cluster(let credentials): return try credentials.clientContext()
    case .pinned, .anonymous:
      var configuration = TLSConfiguration.makeClientConfiguration()
      configuration.restrict()
      return try NIOSSLContext(configuration: configuration)
    }
  }

  private func check(_ presented: [[UInt8]]) async throws(WarrenError) {
    switch trust {
    case .pinned(let authority, let believed):
      _ = try await authority.manager(presented, now: now())
      believed()
    case .cluster(let credentials):
      guard let own = credentials.value else { throw CertificateRefusal.missing.error }
      try await check(presented, with: CertificateVerifier(cluster: own.identity.cluster, roots: own.trust.roots))
    case .anonymous(let verifier): try await check(presented, with: verifier)
    }
  }

  private func check(_ presented: [[UInt8]], with verifier: CertificateVerifier) async throws(WarrenError) {
    let peer: VerifiedCertificate
    do { peer = try await verifier.verify(presented, as: .server, now: now()) } catch { throw error.error }
    if peer.identity.role == .manager { return }
    throw WarrenError(.unauthenticated, "\(peer.identity) answered instead of a manager; check the address")
  }
}
