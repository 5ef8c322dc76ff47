package import ClusterModel
package import ClusterSecurity
package import GRPCSupport
package import Logging
import NIOConcurrencyHelpers
package import NIOCore
import NIOSSL

/// Stands at a listener: TLS for each connection, who is at its other end, and how many strangers there may be.
///
/// A connection is taken also when its certificate is refused, or none is shown: the call that follows is then answered
/// with the reason, which a broken handshake could not tell.
package final class ConnectionGate: Sendable {
  package struct Limits: Sendable {
    /// From the connection to the end of the handshake.
    package var handshake = Duration.seconds(10)
    /// How long somebody without an identity may stay: the exchange in which one joins takes milliseconds.
    package var strangersStay = Duration.seconds(60)
    /// What such a one may send, after the handshake: a request to join has at most 64 KiB, and goes over a connection
    /// of its own.
    package var strangersBytes = 128 << 10
    /// Connections whose other end is not known, those in their handshake included.
    package var mostStrangers = 256
    package var mostStrangersOfOneSource = 32

    package init() {}
  }

  /// A connection with its addresses, which a channel forgets when it is closed.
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
    /// By the two addresses of a connection, as gRPC names them.
    var byAddresses: [String: PeerConnection] = [:]
    /// Those whose other end is not known, as they came.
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
  ///   - standing: what the store says now. Whom it does not let call has the limits of a stranger; their calls are for
  ///     others to refuse.
  ///   - verifier: with the roots that count now; nil while there are none. Asked for each connection and each call.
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

  /// Puts TLS in front of what the connection's pipeline has already. Before any byte of it was read; on its event
  /// loop.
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

  /// Of the connection with these addresses, as gRPC names them.
  package func traffic(remote: String, local: String) -> ConnectionTraffic? {
    state.withLockedValue { $0.byAddresses[PeerConnection.key(remote, local)]?.traffic }
  }

  /// Who is at the other end, validated against the roots of this moment. Nil for nobody that is known.
  /// - Parameters:
  ///   - remote, local: the addresses as gRPC names them.
  ///   - shown: the certificate that the handshake proved the key of.
  /// - Throws: why what was shown counts for nothing.
  package func peer(remote: String, local: String, shown: @autoclosure () -> [UInt8]?) async throws(CertificateRefusal)
    -> VerifiedCertificate?
  {
    guard let connection = state.withLockedValue({ $0.byAddresses[PeerConnection.key(remote, local)] }) else {
      return nil
    }
    let judgement = connection.judgement
    // The addresses might be of the next connection by now; the certificate is of this one.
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

  /// Closes the connections of those for whom `isGone` holds.
  package func cut(_ isGone: (VerifiedCertificate) -> Bool) {
    for entry in state.withLockedValue({ Array($0.entries.values) }) {
      guard case .success(let peer) = entry.connection.judgement.verdict, isGone(peer) else { continue }
      logger.info("connection.cut", metadata: ["peer": "\(peer.identity)", "address": "\(entry.address)"])
      entry.connection.channel.close(promise: nil)
    }
  }

  /// Closes the connections whose certificate was good when they began, and is not by the roots of now. A node's comes
  /// back with its newest.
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

  /// Connections there are, and those of strangers among them.
  package var counts: (all: Int, strangers: Int) { state.withLockedValue { ($0.entries.count, $0.strangers.count) } }
}

/// Counting.
extension ConnectionGate {
  /// Takes it in. When there are too many strangers, of its source or in all, the one that came first goes: who has an
  /// identity shows it within milliseconds, and must find room whoever holds the places. A node's containers come from
  /// its address, too.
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

  /// The handshake is over.
  /// - Returns: whether the other end is known, and was not removed or revoked since.
  func introduced(_ connection: PeerConnection) -> Bool {
    // A node whose role has changed renews its certificate.
    guard case .success(let peer) = connection.judgement.verdict,
      (try? standing().check(peer, mayChangeRole: true)) != nil
    else { return false }
    state.withLockedValue { $0.isNoStranger(connection) }
    // A node renews its certificate, and keeps its session meanwhile.
    if !peer.identity.role.isNode, peer.expiredAt == nil { cut(connection, whenExpired: peer) }
    return true
  }

  /// Calls are checked when they begin, so an open stream would outlast its context.
  private func cut(_ connection: PeerConnection, whenExpired peer: VerifiedCertificate) {
    let channel = connection.channel
    // A second later, so that the client's next call is told that its context has expired.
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
