package import ClusterModel
package import X509

/// When a node asks for its next certificate.
package struct RenewalSchedule: Sendable, Equatable {
  package enum State: Sendable, Equatable {
    /// The certificate needs no renewal before this time.
    case fresh(until: Timestamp)
    case due
    /// The certificate has expired. Until this time it can still be used to request the next one.
    case expired(renewableUntil: Timestamp)
    /// The grace period is over, so the node must join again with a token.
    case lost
  }

  /// How long an expired certificate can still be renewed, for example by a node that was switched off.
  package static let grace = Duration.seconds(90 * 86_400)

  package let issuedAt: Timestamp
  package let expiresAt: Timestamp
  /// When renewal is due: halfway through the lifetime, plus a jitter of up to 5 % of the lifetime, so that nodes that
  /// joined together do not renew together.
  package let dueAt: Timestamp

  /// - Parameter spread: a random number from 0 to 1 that scales the jitter of `dueAt`. Pick one for each certificate.
  package init(_ certificate: Certificate, trust: TrustBundle, spread: Double) {
    issuedAt = Timestamp(certificate.notValidBefore)
    expiresAt = certificate.expiresAt
    let life = (expiresAt - issuedAt).nanoseconds
    // Renew at once if the certificate was signed by a root that is being replaced.
    dueAt =
      trust.hasSigned(certificate)
      ? issuedAt + .nanoseconds(life / 2 + Int64(Double(life / 20) * min(max(spread, 0), 1))) : issuedAt
  }

  package func state(at now: Timestamp) -> State {
    // The issuer's clock was ahead, so the certificate is not valid yet and other nodes refuse it. Request another.
    if now < issuedAt { return .due }
    if now < dueAt { return .fresh(until: dueAt) }
    if now <= expiresAt { return .due }
    let end = expiresAt + Self.grace
    return now <= end ? .expired(renewableUntil: end) : .lost
  }

  /// The backoff after consecutive failures: 30 s, doubling up to 1 h. `spread` (0 to 1) cuts up to a quarter of it.
  package static func pause(afterFailures failures: Int, spread: Double) -> Duration {
    let whole = min(30 << min(max(failures - 1, 0), 7), 3600)
    return .milliseconds(Int64(Double(whole) * 1000 * (1 - 0.25 * min(max(spread, 0), 1))))
  }
}
