import ClusterModel
import ClusterSecurity
import ClusterTLS
import Crypto
import Listeners
import Logging
import ProgramSupport
import WarrenAPI
import Worker

/// A node that is only a worker.
struct WorkerRole: NodeRole {
  let credentials: CurrentCredentials
  private let membership: WorkerMembership
  private let console: Console
  private let logger: Logger

  var configuration: DaemonConfiguration { membership.configuration }
  var cluster: ClusterID { membership.credentials.identity.cluster }
  var bridge: BridgeClaim? { membership.bridge }
  var member: UInt64 { 0 }
  var managerSeeds: [String] { membership.managers }
  var yieldingListeners: [YieldingListener] { [] }
  var dashboardProblem: String { "" }

  /// `managers` and `token` are needed only to join a cluster, not to restart an existing worker.
  init(_ invocation: DaemonInvocation, managers: [String] = [], token: JoinSecret? = nil, logger: Logger) async throws {
    self.logger = logger
    console = invocation.console
    membership = try await DataDirectory(invocation.dataDir).emptied {
      try await WorkerMembership.open(invocation, managers: managers, token: token, logger: logger) {
        try await Self.join($0, $1, $2, $3, console: invocation.console)
      }
    }
    let identity = membership.credentials.identity
    logger.info(
      membership.isNew ? "node.joined" : "node.resumed",
      metadata: ["cluster": "\(identity.cluster)", "node": "\(identity.node)", "version": "\(WarrenVersion.current)"])
    credentials = CurrentCredentials(membership.credentials)
  }

  func renewReserve() {}

  func note(_ faults: NodeFaults) {}

  func session(over network: NetworkSession) -> any ManagerSession { network }

  func parts(worker: WorkerNode?, doubts: Doubts) throws -> RoleParts {
    guard let worker else {
      throw WarrenError(.internalError, "a worker has no agent; this is a bug in warren; report it")
    }
    var parts = RoleParts(connect: { body in
      let managers = try ManagerReach(await membership.knownManagers(worker.journal))
      try await WarrenClient.connected(to: managers, tls: ManagerTLS(credentials, now: { .now }), body)
    })
    parts.renewal = CertificateRenewal(membership, credentials, session: worker.session, logger: logger) {
      await membership.knownManagers(worker.journal)
    }
    parts.serving = [
      WorkerReadiness(
        agent: worker.agent, session: worker.session, identity: membership.credentials.identity,
        isNew: membership.isNew,
        console: console, logger: logger)
    ]
    return parts
  }

  private static func join(
    _ node: ClusterNode, _ managers: [String], _ token: JoinSecret, _ key: P256.Signing.PrivateKey, console: Console
  ) async throws -> NodeCredentials {
    let join = try ClusterJoin(
      managers, token: token.text, node: node, version: WarrenVersion.current, key: key, now: { .now })
    let member = try await join.run()
    for note in member.notes { console.note("Note: \(note)") }
    return member.credentials
  }
}
