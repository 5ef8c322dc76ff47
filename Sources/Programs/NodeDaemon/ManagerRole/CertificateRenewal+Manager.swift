import ClusterModel
import ClusterSecurity
import ClusterStore
import ClusterTLS
import Consensus
import Dispatching
import Logging
import ManagerAPI
import NodeMembership
import WarrenAPI

extension CertificateRenewal {
  /// Creates a manager's renewal. The leader signs its own next certificate, and a follower asks the other managers.
  init(
    _ membership: NodeMembership, _ credentials: CurrentCredentials, others: CertificateCalls, store: ClusterStore,
    log: RaftMember, book: PeerBook,
    logger: Logger
  ) {
    let trust = StoredTrust(store)
    let own = membership.configuration.nodeID
    let directory = membership.configuration.security
    let admission = NodeAdmission(store: store, now: { .now }, sealingKeys: membership.sealingKeys)
    let askOthers: Ask = { request, key in
      let renewed = try await others.renew(request, key)
      try membership.configuration.directory.prepareForSuccessor(of: membership.storage.identity, as: renewed)
      return renewed.credentials
    }
    self.init(
      // The check can be frequent, because it reads only local memory.
      credentials, look: .seconds(5), isNeverLost: true, now: { .now }, logger: logger,
      keep: { try directory.keep($0, sealedWith: try membership.sealingKeys()) },
      authority: { trust.trust.map { Authority(pin: $0.pins[0].text, isBeingReplaced: $0.isRotating) } },
      ask: { request, key in
        // Do not renew while this node's clock is wrong. The certificate may only appear to have expired, and the other
        // managers would reject a certificate that was issued with the wrong time.
        try log.overview.requireCorrectClock(now: .now)
        // If the local store does not list this node as a manager, only the other managers know its current role.
        let isKnown = store.view.node(own)?.isLastingManager ?? !book.entries.contains { $0.nodeID != own }
        if !isKnown { return try await askOthers(request, key) }
        guard let shown = credentials.value, let verifier = trust.verifier else {
          throw WarrenError(.failedPrecondition, "this manager has no certificate to renew; its log says why")
        }
        if let signed = try membership.resigned(shown, in: store.view, logger: logger) { return signed }
        do {
          let certificate = try await verifier.verify(
            try shown.chain.map { try $0.der }, as: .client, now: .now, grace: RenewalSchedule.grace)
          let issued = try await admission.renew(certificate, request: request)
          return try NodeCredentials(chain: issued.chain, key: key, trust: issued.trust)
        } catch let error as WarrenError where error.code == .unavailable {
          return try await askOthers(request, key)
        } catch let refusal as CertificateRefusal {
          throw refusal.error
        }
      })
  }
}

extension NodeMembership {
  /// Issues this manager a new certificate for the same key, if the current one has expired or is not yet valid. The
  /// other managers would refuse a renewal request with an invalid certificate, and their own certificates may be
  /// invalid too. So this manager signs with the certificate authority's key itself.
  /// - Parameter view: the cluster state, which holds the certificate authority.
  /// - Returns: nil if the current certificate is valid.
  func resigned(_ own: NodeCredentials, in view: @autoclosure () throws -> StoreView, logger: Logger) throws
    -> NodeCredentials?
  {
    let schedule = RenewalSchedule(own.certificate, trust: own.trust, spread: 0)
    guard schedule.expiresAt < .now || .now < schedule.issuedAt, let cluster = try view().cluster,
      let record = cluster.authority
    else { return nil }
    let authority = try CertificateAuthority(record, cluster: cluster.id, sealedWith: try sealingKeys())
    let chain = try authority.issue(own.identity, for: own.key.publicKey, now: .now)
    let made = try NodeCredentials(chain: chain, key: own.key, trust: authority.trust)
    logger.notice(
      "certificate.signed-here",
      metadata: ["node": "\(made.identity.node)", "serial": "\(made.certificate.serialText)"])
    return made
  }
}

extension CertificateCalls {
  /// Creates a client that sends this manager's certificate requests to the other managers.
  init(_ credentials: CurrentCredentials, ofManager own: NodeID, store: ClusterStore, book: PeerBook) {
    self.init(credentials, now: { .now }) {
      let stored = store.view.managerAddresses.filter { $0.node != own }.map(\.address).sorted()
      // Until the store has caught up, use the addresses that this manager was given when it joined.
      return stored.isEmpty ? book.apiAddresses(except: own) : stored
    }
  }
}
