import ClusterModel
import ClusterSecurity
import ClusterTLS
import Logging
import NIOConcurrencyHelpers
import WarrenAPI
import Worker

extension CertificateRenewal {
  /// Creates the certificate renewal for a worker that is not a manager. The worker may ask any known manager.
  init(
    _ membership: WorkerMembership, _ credentials: CurrentCredentials, session: NetworkSession, logger: Logger,
    managers: @escaping @Sendable () async -> [String]
  ) {
    let calls = CertificateCalls(credentials, now: { .now }, managers: managers)
    let directory = membership.configuration.security
    // Use monotonic time rather than the certificate's dates, because this machine's wall clock may be far off.
    let renewedAt = NIOLockedValueBox(ContinuousClock.now)
    self.init(
      credentials, look: .seconds(60), now: { .now }, logger: logger,
      keep: {
        try directory.keep($0, sealedWith: try directory.sealingKeys())
        renewedAt.withLockedValue { $0 = .now }
      },
      authority: {
        // Workers are not told when a CA rotation ends, so assume that it lasts for an hour after the last renewal.
        let isRecent = .now - renewedAt.withLockedValue { $0 } < .seconds(3600)
        // Ask for the CA's pin over the open session first, because a new connection costs ten times as much traffic.
        // Connect only if the session does not return the pin that this node already trusts.
        if let pin = await session.authority(), pin == credentials.value?.trust.pins.first?.text {
          return Authority(pin: pin, isBeingReplaced: isRecent)
        }
        return await calls.authority().map { Authority(pin: $0, isBeingReplaced: isRecent) }
      },
      ask: { request, key in
        let renewed = try await calls.renew(request, key)
        // Only a promoted worker is sent the cluster's sealing keys.
        if let keys = renewed.sealingKeys {
          try await Promotion(configuration: membership.configuration, logger: logger)
            .accept(renewed, keys: keys, managers: await managers())
        }
        return renewed.credentials
      })
  }
}

extension WorkerMembership {
  /// Returns the managers' addresses: first those that the cluster reported, then those from the command line.
  func knownManagers(_ journal: Worker.Journal) async -> [String] {
    let learned = ((try? await journal.managers()) ?? []).map(\.address)
    return learned + managers.filter { !learned.contains($0) }
  }
}
