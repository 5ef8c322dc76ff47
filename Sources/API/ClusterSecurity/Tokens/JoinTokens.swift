package import ClusterModel

/// The cluster's join tokens as the store keeps them: a hash, a role and an expiry time for each.
package struct JoinTokens: Sendable {
  package static let defaultLife = Duration.seconds(86_400)
  package static let longestLife = Duration.seconds(365 * 86_400)
  /// How long an expired or rotated token stays in the store, so that using it gives a more specific error than
  /// "unknown token".
  static let memory = Duration.seconds(7 * 86_400)

  package var tokens: [JoinToken]

  package init(_ tokens: [JoinToken]) { self.tokens = tokens }

  /// A new token, with the token records to add to the store and to remove from the store.
  package struct Issue: Sendable {
    /// The token to show to the user once. Only its hash is stored.
    package var secret: JoinSecret
    package var expiresAt: Timestamp
    package var puts: [JoinToken]
    package var removals: [JoinToken]
  }

  /// - Parameter rotate: whether to invalidate all earlier tokens of the role.
  /// - Throws: `invalidArgument` for a lifetime that is not between a second and a year.
  package func issue(
    for role: ClusterNode.Role, life: Duration = defaultLife, rotate: Bool = false, pin: AuthorityPin, now: Timestamp,
    using generator: inout some RandomNumberGenerator
  ) throws(WarrenError) -> Issue {
    guard life >= .seconds(1), life <= Self.longestLife else {
      throw WarrenError(
        .invalidArgument, "the token's lifetime is out of range; --ttl is from 1s to 365 days; leave it out for 24h")
    }
    let secret = JoinSecret.random(pin: pin, using: &generator)
    var issue = Issue(
      secret: secret, expiresAt: now + life, puts: [JoinToken(id: secret.hash, role: role, expiresAt: now + life)],
      removals: [])
    for token in tokens {
      if min(token.expiresAt, token.rotatedAt ?? token.expiresAt) + Self.memory < now {
        issue.removals.append(token)
      } else if rotate, token.role == role, token.rotatedAt == nil {
        var rotated = token
        rotated.rotatedAt = now
        issue.puts.append(rotated)
      }
    }
    return issue
  }

  /// Checks that the token is valid for `role`, and names one of the cluster's certificate authorities (`pins`).
  /// - Throws: an error that says what is wrong with the token, and where to get another.
  package func check(_ secret: JoinSecret, for role: ClusterNode.Role, pins: [AuthorityPin], now: Timestamp)
    throws(WarrenError)
  {
    let remedy = "get one with 'warren cluster join-token \(role)' on a manager of this cluster"
    guard pins.contains(secret.pin) else {
      throw WarrenError(
        .unauthenticated,
        "the join token is of another cluster; its authority is \(secret.pin), here it is \(pins.map(\.text).joined(separator: " or ")); \(remedy)"
      )
    }
    // Compare every token, each in constant time, so that timing reveals nothing.
    let matching = tokens.filter { secret.matches($0) }
    guard let token = matching.first else {
      throw WarrenError(.unauthenticated, "the join token is not known here; it is mistyped or was removed; \(remedy)")
    }
    // Refuse a rotated token without comparing its rotation time with `now`, because this manager's clock may be behind
    // the clock of the manager that rotated the token.
    if let rotated = token.rotatedAt {
      throw WarrenError(.unauthenticated, "the join token was replaced by another at \(rotated.text); \(remedy)")
    }
    guard now <= token.expiresAt else {
      throw WarrenError(.unauthenticated, "the join token expired at \(token.expiresAt.text); \(remedy)")
    }
    guard token.role == role else {
      throw WarrenError(.permissionDenied, "the join token is for a \(token.role), not for a \(role); \(remedy)")
    }
  }
}
