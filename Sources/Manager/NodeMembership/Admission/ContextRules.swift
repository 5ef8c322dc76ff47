package import ClusterModel
import ClusterSecurity
package import ClusterStore
import ManagerCore

/// Maintains the list of contexts (users' client certificates) that the cluster has issued.
package enum ContextRules {
  /// A context's `lastUsedAt` is updated at most once per this interval.
  package static let usePrecision = Duration.seconds(3600)
  private static let mostContexts = 2000
  private static let keptAfterExpiry = Duration.seconds(30 * 86_400)

  /// Returns all issued contexts. Contexts that an earlier release recorded are included, always with the admin role.
  package static func all(in view: StoreView) -> [IssuedContext] {
    let earlier = (view.cluster?.contexts ?? []).filter { view.contexts[Identifier($0.serial)] == nil }
    return Array(view.contexts)
      + earlier.map { IssuedContext(serial: $0.serial, name: $0.name, role: .admin, expiresAt: $0.expiresAt) }
  }

  /// - Parameter issuer: the serial number of the caller's own context, if the caller uses one.
  package static func add(
    _ context: IssuedContext, issuedWith issuer: String?, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    try check(context, in: transaction.view)
    var context = context
    if let issuer, let cluster = transaction.base.cluster {
      // Check here that the issuer is not revoked. A concurrent revocation then conflicts with this transaction, and
      // cannot overlook the new context.
      if cluster.revoked.contains(where: { $0.serial == issuer }) {
        throw WarrenError(.unauthenticated, "your context was revoked; ask an administrator for another")
      }
      try transaction.check(cluster)
      context.ancestors = [Identifier(issuer)] + (transaction.view.contexts[Identifier(issuer)]?.ancestors ?? [])
    }
    let ancestors = Set(transaction.view.contexts.flatMap(\.ancestors) + context.ancestors)
    for old in transaction.view.contexts where now - old.expiresAt > keptAfterExpiry && !ancestors.contains(old.id) {
      try transaction.remove(old)
    }
    guard transaction.view.contexts.count < mostContexts else {
      throw WarrenError(
        .resourceExhausted,
        "the cluster lists \(mostContexts) contexts; none was issued; reuse one, or wait for some to expire"
      )
    }
    try transaction.put(context)
  }

  static func check(_ context: IssuedContext, in view: StoreView) throws(WarrenError) {
    if (context.role == .deployer) == context.stacks.isEmpty {
      throw .invalid("no context was issued", "only a deployer has stacks, and needs one", "check --role and --stack")
    }
    for name in context.stacks {
      if name == IngressProxy.stack {
        throw .invalid("no context was issued", "the ingress has the keys of all certificates", "name another stack")
      }
      guard view.stack(name) == nil else { continue }
      throw WarrenError(
        .notFound, "there is no stack \(name.quoted); no context was issued; deploy it first as an administrator")
    }
  }

  /// - Parameter context: the details from the caller's certificate. They are stored if the context has no record yet.
  package static func noteUse(
    of context: IssuedContext, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    var stored = transaction.view.contexts[context.id] ?? context
    if let last = stored.lastUsedAt, now - last < usePrecision { return }
    stored.lastUsedAt = now
    try transaction.put(stored)
  }

  /// - Parameter name: a context name, which selects all contexts of that name, or one context's serial number.
  /// - Returns: the revoked contexts, and the contexts that were issued through them and remain valid.
  package static func revoke(
    _ name: String, withIssued: Bool, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> (revoked: [IssuedContext], remaining: [IssuedContext]) {
    let known = all(in: transaction.view).sorted { ($0.name, $0.id) < ($1.name, $1.id) }
    let named = known.filter { $0.name == name || $0.id.rawValue == name.lowercased() }
    let wasInvited = try Invitations.withdraw(named: name, in: &transaction)
    guard !named.isEmpty || wasInvited else {
      throw WarrenError(.notFound, "the cluster has issued no context \(name.quoted); see: warren access list")
    }
    let ids = Set(named.map(\.id))
    let issued = known.filter { !ids.contains($0.id) && !ids.isDisjoint(with: $0.ancestors) && $0.isValid(at: now) }
    return (try revoke(withIssued ? named + issued : named, now: now, in: &transaction), withIssued ? [] : issued)
  }

  /// - Returns: the contexts with their times of revocation.
  static func revoke(
    _ contexts: [IssuedContext], now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [IssuedContext] {
    guard var cluster = transaction.view.cluster else { throw NodeAdmission.noAuthority }
    var revoked = contexts
    for (index, context) in revoked.enumerated() where context.revokedAt == nil {
      let serial = context.id.rawValue
      let subject = "\(context.role) \(context.name)"
      cluster.contexts.removeAll { $0.serial == serial }
      cluster = cluster.revoking(.init(serial: serial, subject: subject, expiresAt: context.expiresAt), now: now)
      revoked[index].revokedAt = now
      try transaction.put(revoked[index])
    }
    try transaction.put(cluster)
    return revoked
  }
}
