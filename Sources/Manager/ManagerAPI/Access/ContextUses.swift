import ClusterModel
import ClusterSecurity
import ClusterStore
import ManagerCore
import NIOConcurrencyHelpers
import NodeMembership

/// Records when each user's client certificate was last used. Writes at most hourly, without delaying the call.
struct ContextUses: Sendable {
  private static let retryDelay = Duration.seconds(60)

  private let store: ClusterStore
  private let attempts = NIOLockedValueBox<[String: Timestamp]>([:])

  init(_ store: ClusterStore) { self.store = store }

  func note(_ peer: VerifiedCertificate) {
    let now = store.now()
    let view = store.view
    // If there is no stored record, the user is an administrator: `AccessInterceptor` refuses other roles without one.
    let context = IssuedContext(
      serial: peer.serial, name: peer.identity.node.rawValue, role: .admin, expiresAt: peer.expiresAt)
    if let last = view.contexts[context.id]?.lastUsedAt, now - last < ContextRules.usePrecision { return }
    let isDue = attempts.withLockedValue { attempts in
      attempts = attempts.filter { now - $0.value < Self.retryDelay }
      if attempts[peer.serial] != nil { return false }
      attempts[peer.serial] = now
      return true
    }
    guard isDue else { return }
    Task.detached { [store] in
      try? await store.update { transaction in
        if peer.identity.isLimited, transaction.view.contexts[context.id] == nil { return }
        try ContextRules.noteUse(of: context, now: now, in: &transaction)
      }
    }
  }
}
