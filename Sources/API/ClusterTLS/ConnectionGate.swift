package import ClusterModel
package import ClusterSecurity
package import GRPCSupport
package import Logging
import NIOConcurrencyHelpers
package import NIOCore
import NIOSSL

/// Adds TLS to a listener's connections, identifies each peer, and limits unauthenticated peers ("strangers").
///
/// The handshake succeeds even if the client's certificate is missing or invalid. The client's first call then fails
/// with an error that explains the problem, which a failed handshake could not do.
package final class ConnectionGate: Sendable {
  package struct Limits: Sendable {
    /// The time limit from accepting a connection to the end of its handshake.
    package var handshake = Duration.seconds(10)
    /// How long an unauthenticated peer may stay connected. A join takes only milliseconds.
    package var strangersStay = Duration.seconds(60)
    /// How many bytes an unauthenticated peer may send. A join request is at most 64 KiB, and uses its own connection.
    package var strangersBytes = 128 << 10
    /// The limit of unauthenticated connections, including those still in their handshake.
    package var mostStrangers = 256
    package var mostStrangersOfOneSource = 32

    package init() {}
  }

  /// A connection with a copy of its addresses, because a closed channel no longer reports them.
  fileprivate struct Entry {
    let connection: PeerConnection
    let addresses: String
    let address: String
    let source: String

    init(_ connection: PeerConnection) {
      self.connection = connection
      addresses = connection.addresses
      address = connection.address
      source = IPAddressText.source(of: address)
    }
  }

  fileprivate struct State {
    var entries: [ObjectIdentifier: Entry] = [:]
    /// The connections by their remote and local addresses, in gRPC's notation.
    var byAddresses: [String: PeerConnection] = [:]
    /// The unauthenticated connections, oldest first.
    var strangers: [Entry] = []
  }

  let limits: Limits
  let logger: Logger
  let now: @Sendable () -> Timestamp
  private let credentials: CurrentCredentials
  private let verifier: @Sendable () -> CertificateVerifier?
  private let standing: @Sendable () -> Standing
  private let state = NIOLockedValueBox(State())

  /// - Parameters:
  ///   - standing: returns the current list of members and revocations. A removed or revoked peer is limited like an
  ///     unauthenticated peer, and the gRPC interceptors refuse its calls.
  ///   - verifier: returns a verifier for the current roots, or nil without roots. Called for each connection and call.
  package init(
    credentials: CurrentCredentials, limits: Limits = Limits(), now: @escaping @Sendable () -> Timestamp,
    logger: Logger,
    standing: @escaping @Sendable () -> Standing, verifier: @escaping @Sendable () -> CertificateVerifier?
  ) {
    self.credentials = credentials
    self.limits = limits
    self.now = now
    self.logger = logger
    self.standing = standing
    self.verifier = verifier
  }

  /// Adds TLS at the front of the pipeline. Call this on the channel's event loop, before any byte is read.
  package func secure(_ channel: any Channel) throws {
    let connection = PeerConnection(channel)
    let tls = NIOSSLServerHandler(context: try credentials.serverContext()) { [self] presented, promise in
      promise.completeWithTask {
        await self.judge(try presented.map { try $0.toDERBytes() }, of: connection)
        return .certificateVerified(VerificationMetadata(nil))
      }
    }
    try channel.pipeline.syncOperations.addHandlers([tls, HandshakeWatch(connection, gate: self)], position: .first)
    try connection.traffic.observe(channel)
  }

  /// The received-byte counter of the connection with these addresses, written as `ipv4:HOST:PORT`.
  package func traffic(remote: String, local: String) -> ConnectionTraffic? {
    state.withLockedValue { $0.byAddresses[PeerConnection.key(remote, local)]?.traffic }
  }

  /// The connection's peer, validated against the current roots; nil if it has presented no certificate.
  /// - Parameters:
  ///   - remote, local: the addresses in gRPC's notation.
  ///   - shown: the certificate that the caller presented in its TLS handshake.
  /// - Throws: the reason why the presented certificate is refused.
  package func peer(remote: String, local: String, shown: @autoclosure () -> [UInt8]?) async throws(CertificateRefusal)
    -> VerifiedCertificate?
  {
    guard let connection = state.withLockedValue({ $0.byAddresses[PeerConnection.key(remote, local)] }) else {
      return nil
    }
    let judgement = connection.judgement
    // Another connection may have reused this address pair, so check that its certificate is the caller's.
    guard let leaf = judgement.presented.first, leaf == shown() else { return nil }
    if judgement.isCurrent(for: verifier()?.roots ?? [], now: now()) { return try judgement.verdict.get() }
    return try await judge(judgement.presented, of: connection).get()
  }

  @discardableResult
  private func judge(_ presented: [[UInt8]], of connection: PeerConnection) async -> Result<
    VerifiedCertificate, CertificateRefusal
  > {
    let verifier = verifier()
    let verdict: Result<VerifiedCertificate, CertificateRefusal>
    if let verifier {
      do throws(CertificateRefusal) {
        verdict = .success(try await verifier.verify(presented, as: .client, now: now(), grace: RenewalSchedule.grace))
      } catch { verdict = .failure(error) }
    } else {
      verdict = .failure(.missing)
    }
    connection.judgement = PeerConnection.Judgement(
      presented: presented, verdict: verdict, roots: verifier?.roots ?? [])
    return verdict
  }

  /// Closes the connections of the peers for which `isGone` is true.
  package func cut(_ isGone: (VerifiedCertificate) -> Bool) {
    for entry in state.withLockedValue({ Array($0.entries.values) }) {
      guard case .success(let peer) = entry.connection.judgement.verdict, isGone(peer) else { continue }
      logger.info("connection.cut", metadata: ["peer": "\(peer.identity)", "address": "\(entry.address)"])
      entry.connection.channel.close(promise: nil)
    }
  }

  /// Closes the connections whose certificate is no longer trusted. A node reconnects with its newest certificate.
  package func cutUntrusted() async {
    for entry in state.withLockedValue({ Array($0.entries.values) }) {
      let judgement = entry.connection.judgement
      guard case .success(let peer) = judgement.verdict, !judgement.isCurrent(for: verifier()?.roots ?? [], now: now()),
        case .failure(let refusal) = await judge(judgement.presented, of: entry.connection)
      else { continue }
      logger.info(
        "connection.cut",
        metadata: ["peer": "\(peer.identity)", "address": "\(entry.address)", "reason": "\(refusal.error)"])
      entry.connection.channel.close(promise: nil)
    }
  }

  /// The number of connections, and how many of them are unauthenticated.
  package var counts: (all: Int, strangers: Int) { state.withLockedValue { ($0.entries.count, $0.strangers.count) } }
}

extension ConnectionGate {
  /// Registers a new connection. If too many are unauthenticated, from its address or in total, the oldest is closed. A
  /// real peer authenticates within milliseconds, so it gets through even when a container floods from the same
  /// address.
  func entered(_ connection: PeerConnection) {
    let entry = Entry(connection)
    let oldest: Entry? = state.withLockedValue { state in
      let neighbours = state.strangers.filter { $0.source == entry.source }
      let all = state.strangers.count >= limits.mostStrangers ? state.strangers : []
      let crowd = neighbours.count >= limits.mostStrangersOfOneSource ? neighbours : all
      if let oldest = crowd.first { state.isNoStranger(oldest.connection) }
      state.strangers.append(entry)
      state.entries[ObjectIdentifier(connection)] = entry
      state.byAddresses[entry.addresses] = connection
      return crowd.first
    }
    guard let oldest else { return }
    logger.warning(
      "connection.cut",
      metadata: ["address": "\(oldest.address)", "reason": "too many connections without an identity"])
    oldest.connection.channel.close(promise: nil)
  }

  /// Stops counting a connection as unauthenticated if its handshake has identified the peer.
  /// - Returns: whether the peer is identified, and has not been removed or revoked.
  func introduced(_ connection: PeerConnection) -> Bool {
    // A node whose role has changed is accepted, so that it can renew its certificate.
    guard case .success(let peer) = connection.judgement.verdict,
      (try? standing().check(peer, mayChangeRole: true)) != nil
    else { return false }
    state.withLockedValue { $0.isNoStranger(connection) }
    // Disconnect a user when the certificate expires. A node stays connected, because it renews its certificate.
    if !peer.identity.role.isNode, peer.expiredAt == nil { cut(connection, whenExpired: peer) }
    return true
  }

  /// Closes the connection when its certificate expires, since open streams are checked only when they start.
  private func cut(_ connection: PeerConnection, whenExpired peer: VerifiedCertificate) {
    let channel = connection.channel
    // Close one second after the expiry, so that the client's next call fails with a clear "expired" error.
    let timer = channel.eventLoop.scheduleTask(in: TimeAmount(peer.expiresAt - now() + .seconds(1))) { [logger] in
      logger.info("connection.cut", metadata: ["peer": "\(peer.identity)", "reason": "its certificate has expired"])
      channel.close(promise: nil)
    }
    channel.closeFuture.whenComplete { _ in timer.cancel() }
  }

  func left(_ connection: PeerConnection) {
    state.withLockedValue { state in
      state.isNoStranger(connection)
      guard let entry = state.entries.removeValue(forKey: ObjectIdentifier(connection)) else { return }
      if state.byAddresses[entry.addresses] === connection { state.byAddresses[entry.addresses] = nil }
    }
  }
}

extension ConnectionGate.State {
  fileprivate mutating func isNoStranger(_ connection: PeerConnection) {
    strangers.removeAll { $0.connection === connection }
  }
}
