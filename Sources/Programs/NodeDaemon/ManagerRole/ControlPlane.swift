import ClusterModel
import ClusterSecurity
import ClusterStore
import Consensus
import Leader
import Listeners
import Logging
import ManagerAPI
import ManagerCore
import NodeMembership
import Raft
import RaftStorage
import RaftTransport
import ServiceLifecycle

/// A manager's core: the store, the Raft member and the leader's duties.
struct ControlPlane: Sendable {
  let store: ClusterStore
  let log: RaftMember
  let duties: LeaderDuties
  let book: PeerBook
  let events: EventLog
  /// The transport to the other managers. Nil if this node has no usable credentials, and so can only run alone.
  let transport: NetworkTransport?
  /// Nil if this node has no usable credentials. The reason is logged.
  let credentials: NodeCredentials?
  private let announcement: NodeAnnouncement

  /// Starts the Raft member, which replays the log into the store. A single manager also founds the cluster if needed.
  static func start(
    _ membership: NodeMembership, range: ClusterRange?, ports: YieldingListener?, logger: Logger
  ) async throws -> ControlPlane {
    let configuration = membership.configuration
    let storage = membership.storage
    let events = await EventLog(directory: "\(configuration.dataDirectory)/events", now: { .now })
    let store = ClusterStore(now: { .now }, observer: events.take)
    let book = try PeerBook(dataDirectory: configuration.dataDirectory, logger: logger)
    var credentials: NodeCredentials?
    do {
      credentials = try configuration.directory.credentials()
      if let own = credentials,
        let signed = try membership.resigned(own, in: StoredState.view(committedIn: storage), logger: logger)
      {
        try configuration.security.keep(signed, sealedWith: try membership.sealingKeys())
        credentials = signed
      }
    } catch {
      // A single manager can run without credentials, but a manager with peers could not talk to them.
      guard storage.isAlone else { throw error }
      logger.error("security.unusable", metadata: ["error": "\(error)"])
    }
    let supersession = Supersession(configuration.dataDirectory, logger: logger)
    let connect = { (credentials: NodeCredentials) in
      try await makeTransport(membership, credentials, ports, book: book, store: store, supersession, logger: logger)
    }
    var transport: NetworkTransport?
    if let credentials { transport = try await connect(credentials) }
    let log = try await RaftMember.start(
      storage: storage, stateMachine: store, transport: transport, timing: configuration.raftTiming, logger: logger)
    store.attach(to: log)
    supersession.attach(to: log)
    let announcement = NodeAnnouncement(
      configuration: configuration, member: storage.identity.memberID, requestedRange: range, store: store,
      logger: logger)
    if log.isAlone {
      credentials = try await ClusterFounding(membership: membership, store: store, logger: logger).run()
      try await announcement.begin(keys: credentials.map { [$0.certificate.keyFingerprint] })
      if transport == nil, let credentials {
        let made = try await connect(credentials)
        log.attach(made)
        transport = made
      }
    }
    if let transport {
      book.attach(to: log, transport)
      if let credentials,
        let told = await ManagerHints(addresses: membership.hints, credentials: credentials, logger: logger).ask()
      {
        book.learn(told)
      }
    }
    return ControlPlane(
      store: store, log: log,
      duties: LeaderDuties(
        store: store, log: log, downAfter: configuration.nodeDownAfter,
        sealer: SecretSealer(keys: membership.sealingKeys),
        alertTransport: HTTPAlertTransport(), logger: logger),
      book: book, events: events, transport: transport, credentials: credentials, announcement: announcement)
  }

  /// The services in start order. They stop in reverse.
  var services: [any Service] {
    let base: [any Service] = [log, duties, PeerBookKeeper(book: book, store: store, log: log), announcement]
    return [events] + (transport.map { [$0] } ?? []) + base
  }

  private static func makeTransport(
    _ membership: NodeMembership, _ credentials: NodeCredentials, _ ports: YieldingListener?, book: PeerBook,
    store: ClusterStore, _ supersession: Supersession, logger: Logger
  ) async throws -> NetworkTransport {
    let configuration = membership.configuration
    let identity = membership.storage.identity
    let certificates = try TransportCertificates(credentials, book: book, store: store)
    var options = TransportConfiguration(
      cluster: identity.clusterID, member: MemberID(rawValue: identity.memberID),
      listen: configuration.raftListener, security: .mutualTLS(certificates))
    options.advertised = configuration.raftAddress
    options.ports = ports
    options.now = { .now }
    // Three seconds cover two TCP retransmissions if the first packet to a peer is lost.
    options.electionHold = .seconds(3)
    options.moved = { book.moved($0, to: $1) }
    options.founder = { store.view.cluster?.founder ?? 0 }
    options.superseded = { supersession.heard(from: $0?.description ?? "") }
    return try await NetworkTransport.listen(options, logger: logger)
  }
}

extension LogDatabase {
  /// Whether this manager is the only Raft member, according to its newest snapshot.
  var isAlone: Bool { snapshot.configuration == ConfigurationState(voters: [MemberID(rawValue: identity.memberID)]) }
}
