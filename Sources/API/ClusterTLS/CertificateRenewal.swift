package import ClusterModel
package import ClusterSecurity
package import Crypto
package import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle

/// Renews a running node's certificate halfway through its lifetime, and also when a rotation of the certificate
/// authority starts or ends. A new certificate is written to disk before it is used.
package struct CertificateRenewal: Service {
  /// A function that obtains new credentials, given a certificate request and the private key that signed it.
  package typealias Ask = @Sendable (_ request: [UInt8], _ key: P256.Signing.PrivateKey) async throws -> NodeCredentials

  /// The authority that currently signs the cluster's certificates.
  package struct Authority: Sendable {
    package var pin: String
    /// Whether certificates of the previous authority are still accepted.
    package var isBeingReplaced: Bool

    package init(pin: String, isBeingReplaced: Bool) {
      self.pin = pin
      self.isBeingReplaced = isBeingReplaced
    }
  }

  private let credentials: CurrentCredentials
  private let keep: @Sendable (NodeCredentials) throws -> Void
  private let authority: @Sendable () async -> Authority?
  private let ask: Ask
  private let look: Duration
  private let isNeverLost: Bool
  private let now: @Sendable () -> Timestamp
  private let clock: any Clock<Duration>
  private let random: @Sendable () -> Double
  private let logger: Logger
  /// Prevents concurrent renewals, which could leave the node with a different key than the cluster has recorded.
  private let isUnderWay = NIOLockedValueBox(false)

  /// - Parameters:
  ///   - look: how often to check whether a renewal is due.
  ///   - isNeverLost: whether `ask` can also replace a certificate that expired too long ago for a normal renewal.
  ///   - random: returns a number from 0 to 1.
  ///   - keep: writes new credentials to disk.
  ///   - authority: returns the cluster's current authority, or nil if it is unknown.
  package init(
    _ credentials: CurrentCredentials, look: Duration, isNeverLost: Bool = false,
    now: @escaping @Sendable () -> Timestamp,
    clock: any Clock<Duration> = .continuous,
    random: @escaping @Sendable () -> Double = { .random(in: 0...1) }, logger: Logger,
    keep: @escaping @Sendable (NodeCredentials) throws -> Void,
    authority: @escaping @Sendable () async -> Authority?, ask: @escaping Ask
  ) {
    self.credentials = credentials
    self.look = look
    self.isNeverLost = isNeverLost
    self.now = now
    self.clock = clock
    self.random = random
    self.logger = logger
    self.keep = keep
    self.authority = authority
    self.ask = ask
  }

  package func run() async throws {
    try? await cancelWhenGracefulShutdown {
      var failures = 0
      var spread = random()
      /// The authority that issued the certificate with which this node authenticated its last renewal request.
      var shown: AuthorityPin?
      while true {
        guard let own = credentials.value else {
          try await clock.sleep(for: look)
          continue
        }
        let pause: Duration
        switch await state(of: own, shown, spread) {
        case .fresh(let until): pause = min(look, max(until - now(), .seconds(1)))
        case .lost where !isNeverLost:
          logger.error(
            "certificate.lost", metadata: ["node": "\(own.identity.node)", "remedy": "join again with a token"])
          pause = look
        case .due, .expired, .lost:
          do {
            if try await renewNow() {
              (failures, spread) = (0, random())
              // A normal renewal presents the old certificate to a manager, and changes the key. An unchanged key means
              // that this manager signed its new certificate itself, so no other manager has seen the old one.
              let wasShown = credentials.value?.key.publicKey.rawRepresentation != own.key.publicKey.rawRepresentation
              if wasShown, own.trust.hasSigned(own.certificate) { shown = own.trust.pins.first }
              if credentials.value.map({ mustShow($0, shown) }) ?? false { continue }
            }
            // Pause even after a success. With a badly wrong clock, the new certificate is due for renewal at once.
            pause = look
          } catch {
            try Task.checkCancellation()
            failures += 1
            pause = RenewalSchedule.pause(afterFailures: failures, spread: random())
            logger.warning("certificate.not-renewed", metadata: ["error": "\(error)", "again_in": "\(pause)"])
          }
        }
        try await clock.sleep(for: pause)
      }
    }
  }

  private func state(of own: NodeCredentials, _ shown: AuthorityPin?, _ spread: Double) async -> RenewalSchedule.State {
    let state = RenewalSchedule(own.certificate, trust: own.trust, spread: spread).state(at: now())
    guard case .fresh = state else { return state }
    if mustShow(own, shown) { return .due }
    guard let authority = await authority() else { return state }
    // Renew when the certificate authority changes. Renew again when the rotation ends, to drop the old root.
    let isOutdated = authority.pin != own.trust.pins.first?.text || (own.trust.isRotating && !authority.isBeingReplaced)
    return isOutdated ? .due : state
  }

  /// Whether the node still has to prove that it holds a certificate from the new authority, by presenting that
  /// certificate in a renewal. The old authority stays trusted until every node has done so.
  private func mustShow(_ own: NodeCredentials, _ shown: AuthorityPin?) -> Bool {
    own.trust.isRotating && shown != own.trust.pins.first
  }

  /// Renews the certificate, whatever its age.
  /// - Returns: false if another renewal is under way, or the node has no credentials.
  @discardableResult package func renewNow() async throws -> Bool {
    if isUnderWay.withLockedValue({ exchange(&$0, with: true) }) { return false }
    defer { isUnderWay.withLockedValue { $0 = false } }
    guard let own = credentials.value else { return false }
    try await renew(own)
    return true
  }

  private func renew(_ own: NodeCredentials) async throws {
    let key = P256.Signing.PrivateKey()
    let renewed = try await ask(try CertificateRequest.make(for: own.identity.node, key: key), key)
    guard renewed.identity.node == own.identity.node, renewed.identity.cluster == own.identity.cluster else {
      throw WarrenError(
        .dataLoss, "a certificate for \(renewed.identity) was issued to \(own.identity); the manager may be damaged")
    }
    try keep(renewed)
    credentials.replace(renewed)
    logger.info(
      "certificate.renewed",
      metadata: [
        "node": "\(renewed.identity.node)", "role": "\(renewed.identity.role.rawValue)",
        "serial": "\(renewed.certificate.serialText)",
      ])
  }
}
