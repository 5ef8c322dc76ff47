package import ClusterModel
package import Listeners
import NIOCore
package import NIOSSL
package import Raft

/// A member's identity, addresses, security and callbacks for its `NetworkTransport`.
package struct TransportConfiguration: Sendable {
  package var cluster: ClusterID
  package var member: MemberID
  /// The address to listen on. Port 0 picks a free port; an empty host means every address of the machine.
  package var listen: HostPort
  /// A listener on both the default port and the second (fallback) port. If set, `listen` is ignored.
  package var ports: YieldingListener?
  /// The default Raft port and its fallback. If a peer does not answer on the default port, the fallback is tried.
  package var defaultPorts = OwnPort.raft
  package var security: TransportSecurity
  package var limits = TransportLimits()
  /// The address at which others reach this member, sent in each `Hello`; nil sends none.
  package var advertised: HostPort?
  /// Called on the event loop when an authenticated member advertises a different address than `setPeers` gave.
  package var moved: @Sendable (MemberID, HostPort) -> Void = { _, _ in }
  /// Returns the ID of the member that founded the current Raft group in the last known recovery; 0 if the cluster was
  /// never recovered. Members with a lower ID predate the recovery, so their connections are refused.
  package var founder: @Sendable () -> UInt64 = { 0 }
  /// Called on the event loop when a manager says that the cluster was recovered without this member. The argument is
  /// that manager's address, if known.
  package var superseded: @Sendable (HostPort?) -> Void = { _ in }
  /// The clock whose time is sent to peers in each `PeerStatus`. If nil, no status is sent.
  package var now: (@Sendable () -> Timestamp)?
  /// How long `ElectionHold` may delay elections, counted from the first connection with a peer. Zero disables it.
  package var electionHold = Duration.zero

  package init(cluster: ClusterID, member: MemberID, listen: HostPort, security: TransportSecurity) {
    self.cluster = cluster
    self.member = member
    self.listen = listen
    self.security = security
  }
}

package enum TransportSecurity: Sendable {
  /// TLS 1.3, with a certificate on both sides.
  case mutualTLS(TransportCertificates)
  /// No authentication or encryption. The transport refuses it on any address other than loopback.
  case plaintextForTestsOnLoopback
}

package struct TransportCertificates: Sendable {
  /// This member's certificate chain, leaf first.
  package var chain: [NIOSSLCertificate]
  package var key: NIOSSLPrivateKey
  /// The authorities that are trusted to sign the certificates of peers.
  package var roots: [NIOSSLCertificate]
  /// Returns the member ID for a verified certificate, or nil if the certificate does not belong to a manager.
  package var member: @Sendable (NIOSSLCertificate) -> MemberID?
  /// Returns whether a certificate belongs to a manager of this cluster, even one that this member does not know.
  /// Called after the chain is verified.
  package var isManager: @Sendable (NIOSSLCertificate) -> Bool

  package init(
    chain: [NIOSSLCertificate], key: NIOSSLPrivateKey, roots: [NIOSSLCertificate],
    isManager: @escaping @Sendable (NIOSSLCertificate) -> Bool = { _ in false },
    member: @escaping @Sendable (NIOSSLCertificate) -> MemberID?
  ) {
    self.isManager = isManager
    self.chain = chain
    self.key = key
    self.roots = roots
    self.member = member
  }

  /// Makes a TLS context that verifies the peer's certificate chain but not its host name. A certificate names a
  /// member, not an address, and the member's address may change.
  func context(isServer: Bool) throws -> NIOSSLContext {
    let chain = chain.map { NIOSSLCertificateSource.certificate($0) }
    var configuration =
      isServer
      ? TLSConfiguration.makeServerConfiguration(certificateChain: chain, privateKey: .privateKey(key))
      : .makeClientConfiguration()
    configuration.certificateChain = chain
    configuration.privateKey = .privateKey(key)
    configuration.trustRoots = .certificates(roots)
    configuration.certificateVerification = .noHostnameVerification
    configuration.minimumTLSVersion = .tlsv13
    configuration.shutdownTimeout = .milliseconds(100)
    return try NIOSSLContext(configuration: configuration)
  }
}

/// The size limits and timeouts of a transport.
package struct TransportLimits: Sendable {
  package var control = SendQueue.Limit(messages: 4096, bytes: 4 << 20)
  package var bulk = SendQueue.Limit(messages: 4096, bytes: 64 << 20)
  /// The timeout of a connection attempt, including TLS and the `Hello`.
  package var handshake = Duration.seconds(5)
  /// The timeout of the fast reconnects that test whether a peer has died after it closed its connections.
  package var hurriedHandshake = Duration.milliseconds(25)
  /// The time after which a connection is closed if the peer's kernel acknowledges nothing (`TCP_USER_TIMEOUT`).
  package var silence = Duration.seconds(3)
  /// The limit on incoming connections whose `Hello` has not arrived.
  package var strangers = 64
  /// The per-source limit on incoming connections whose `Hello` has not arrived (see `IPAddressText.source`). It allows
  /// for several members behind one source address.
  package var strangersOfOneSource = 16
  /// The time after which a snapshot transfer is aborted if the other side sends nothing.
  package var snapshotStall = Duration.seconds(30)
  /// The limit on chunks that are sent but not yet stored by the receiver.
  package var chunksInFlight = 4
  /// How long a stopping transport keeps sending its queued messages.
  package var flush = Duration.milliseconds(500)

  package init() {}
}
