package import ClusterModel
package import ClusterSecurity
import NIOConcurrencyHelpers
package import NIOCore
import NIOSSL

/// The client's side of a connection to a manager: who is believed to be one, and what is shown to it.
package struct ManagerTLS: Sendable {
  private enum Trust: Sendable {
    case cluster(CurrentCredentials)
    case pinned(PinnedAuthority, believed: @Sendable () -> Void)
  }

  private let trust: Trust
  private let now: @Sendable () -> Timestamp
  /// From the first packet to the end of the handshake.
  package let patience: Duration

  package static let usualPatience = Duration.seconds(5)

  /// For who has a certificate: managers of the same cluster, verified with the roots that are current at each
  /// connection.
  package init(
    _ credentials: CurrentCredentials, patience: Duration = usualPatience, now: @escaping @Sendable () -> Timestamp
  ) {
    trust = .cluster(credentials)
    self.patience = patience
    self.now = now
  }

  /// For who wants to join: shows nothing, and believes the managers of the cluster that the token is of.
  /// - Parameter believed: called when one of them has shown who it is; before that it is told nothing.
  package init(
    joiningWith token: JoinSecret, patience: Duration = usualPatience, now: @escaping @Sendable () -> Timestamp,
    believed: @escaping @Sendable () -> Void = {}
  ) {
    trust = .pinned(PinnedAuthority(token), believed: believed)
    self.patience = patience
    self.now = now
  }

  /// Puts TLS in front of what the connection's pipeline has already; on its event loop, before it connects.
  /// - Parameter failures: is told why connections fail.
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
    case .pinned:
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
      let verifier = CertificateVerifier(cluster: own.identity.cluster, roots: own.trust.roots)
      let peer: VerifiedCertificate
      do { peer = try await verifier.verify(presented, as: .server, now: now()) } catch { throw error.error }
      if peer.identity.role == .manager { return }
      throw WarrenError(.unauthenticated, "\(peer.identity) answered instead of a manager; check the address")
    }
  }
}
