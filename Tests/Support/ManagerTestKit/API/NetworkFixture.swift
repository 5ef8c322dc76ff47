import ClusterModel
import ClusterSecurity
import ClusterTLS
import Crypto
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import GRPCSupport
import Listeners
import Logging
import NIOConcurrencyHelpers
import NIOCore
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Dispatching
@testable import ManagerAPI
@testable import NodeMembership

/// A manager's API on a loopback TCP port, with an in-memory store that holds a cluster's authority.
struct NetworkFixture: Sendable {
  typealias Stub = Warren_V1_WarrenAPI.Client<HTTP2ClientTransport.Posix>

  static let cluster: ClusterID = "c1"
  static let start = Timestamp(seconds: 1_800_000_000)

  /// A generous timeout, so that a slow test machine is not taken for a hostile peer.
  static let patience = Duration.seconds(600)
  static let patientLimits: ConnectionGate.Limits = {
    var limits = ConnectionGate.Limits()
    limits.handshake = patience
    limits.strangersStay = patience
    return limits
  }()

  let store: ClusterStore
  let log: InstantLog
  let clock: TestTime
  let uptime: NIOLockedValueBox<ContinuousClock.Instant>
  let keys: SealingKeyring
  let gate: ConnectionGate
  let admission: NodeAdmission
  /// The credentials that the manager presents.
  let serverCredentials: CurrentCredentials
  let socketPath: String
  let port: Int

  var address: String { "127.0.0.1:\(port)" }

  static func run(
    limits: ConnectionGate.Limits = patientLimits, interceptors: [any ServerInterceptor] = [],
    services: (ClusterStore) -> [any RegistrableRPCService] = { _ in [] },
    _ body: @Sendable (NetworkFixture) async throws -> Void
  ) async throws {
    let directory = try APIFixture.temporaryDirectory()
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let clock = TestTime(start)
    let uptime = NIOLockedValueBox(ContinuousClock.now)
    let store = ClusterStore(now: { clock.now })
    let log = InstantLog(store: store)
    let keys = SealingKeyring()
    let authority = try CertificateAuthority.create(cluster: cluster, now: start)
    let record = try authority.record(sealedWith: keys)
    try await store.update { transaction in
      var stored = Cluster(id: cluster)
      stored.authority = record
      try transaction.put(stored)
    }
    let trust = StoredTrust(store)
    let credentials = CurrentCredentials(nil)
    let gate = ConnectionGate(
      credentials: credentials, limits: limits, now: { clock.now }, logger: APIFixture.logger,
      standing: { trust.standing }
    ) { trust.verifier }
    let admission = NodeAdmission(store: store, now: { clock.now }) { keys }
    let api = ManagerAPI(
      store: store, log: log, identity: .init(node: "m1", raftAddress: "m1:7946", version: "1.2.3"), localNode: nil,
      nodes: admission)
    let listener = try TCPListener(host: "127.0.0.1", port: 0)
    let server = try APIServer(
      api: api, services: services(store), interceptors: interceptors, socketPath: "\(directory)/s",
      network: .init(listener: listener, gate: gate),
      shutdownGrace: .milliseconds(10), now: { clock.now }, uptime: { uptime.withLockedValue { $0 } },
      logger: APIFixture.logger)
    let fixture = NetworkFixture(
      store: store, log: log, clock: clock, uptime: uptime, keys: keys, gate: gate, admission: admission,
      serverCredentials: credentials,
      socketPath: "\(directory)/s", port: listener.port)
    credentials.replace(try await fixture.member(.manager, "m1"))
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await server.run() }
      group.addTask { try await StandingWatch(store: store, gate: gate, transport: nil).run() }
      try await body(fixture)
      group.cancelAll()
    }
  }

  /// Advances the monotonic uptime, and leaves the wall clock alone.
  func pass(_ time: Duration) { uptime.withLockedValue { $0 += time } }

  var authority: CertificateAuthority {
    get throws {
      try CertificateAuthority(#require(store.view.cluster?.authority), cluster: Self.cluster, sealedWith: keys)
    }
  }

  /// Issues credentials for this role, and stores the node or the limited context that they need.
  func member(_ role: NodeIdentity.Role, _ name: NodeID, validity: Duration = CertificateAuthority.nodeValidity)
    async throws -> NodeCredentials
  {
    let credentials = try Self.credentials(role, name, by: authority, now: clock.now, validity: validity)
    if role == .admin { return credentials }
    if role.isLimitedContext {
      let leaf = credentials.certificate
      let context = IssuedContext(
        serial: leaf.serialText, name: name.rawValue, role: role == .viewer ? .viewer : .deployer,
        expiresAt: leaf.expiresAt)
      try await store.update { try $0.put(context) }
      return credentials
    }
    try await store.update { transaction in
      let stored = transaction.view.node(name)
      var node =
        stored
        ?? ClusterNode(
          id: name, roles: [role == .manager ? .manager : .worker], description: NodeDescription(hostname: "\(name)"))
      node.keys = [credentials.certificate.keyFingerprint]
      node.apiAddress = role == .manager ? "\(name):8080" : ""
      node.raftAddress = role == .manager ? "\(name):7946" : ""
      try transaction.put(node)
    }
    return credentials
  }

  /// Issues and stores a manager's renewed credentials, signed by the current authority.
  func renewed(_ name: NodeID) async throws -> NodeCredentials {
    let new = try Self.credentials(.manager, name, by: authority, now: clock.now)
    let pin = try authority.pin.text
    try await store.update { transaction in
      guard var node = transaction.view.node(name) else { return }
      (node.keys, node.authority) = ([new.certificate.keyFingerprint] + node.keys, pin)
      try transaction.put(node)
    }
    return new
  }

  static func credentials(
    _ role: NodeIdentity.Role, _ name: NodeID, by authority: CertificateAuthority, now: Timestamp,
    validity: Duration = CertificateAuthority.nodeValidity
  ) throws -> NodeCredentials {
    let key = P256.Signing.PrivateKey()
    let identity = try NodeIdentity(cluster: authority.cluster, node: name, role: role)
    let chain = try authority.issue(identity, for: key.publicKey, now: now, validity: validity)
    return try NodeCredentials(chain: chain, key: key, trust: authority.trust)
  }

  func token(_ role: ClusterNode.Role = .worker, life: Duration = JoinTokens.defaultLife, rotate: Bool = false)
    async throws -> String
  {
    try await admission.token(for: role, life: life, rotate: rotate).secret.text
  }

  /// - Parameter lead: how far the joining machine's clock is ahead.
  func join(
    _ node: NodeID, _ role: ClusterNode.Role = .worker, token: String, at addresses: [String]? = nil,
    apiVersions: ClosedRange<UInt32> = APIVersion.spoken, lead: Duration = .zero
  ) throws -> ClusterJoin {
    try join(
      ClusterNode(id: node, roles: [role], description: NodeDescription(hostname: "")), token: token, at: addresses,
      apiVersions: apiVersions,
      lead: lead)
  }

  func join(
    _ node: ClusterNode, token: String, at addresses: [String]? = nil,
    apiVersions: ClosedRange<UInt32> = APIVersion.spoken,
    lead: Duration = .zero
  ) throws -> ClusterJoin {
    var wanted = node
    wanted.description = NodeDescription(hostname: "\(node.id)", warrenVersion: "9.9.9")
    return try ClusterJoin(
      addresses ?? [address], token: token, node: wanted, version: "9.9.9", apiVersions: apiVersions,
      patience: Self.patience,
      now: { [clock] in clock.now + lead })
  }

  /// Runs `body` on a connection with these credentials; nil connects without a certificate.
  func connected<Result: Sendable>(
    _ credentials: NodeCredentials?, _ body: @Sendable (Stub) async throws -> Result
  ) async throws -> Result {
    try await withClient(credentials) { try await body(Stub(wrapping: $0)) }
  }

  func strangersTLS() throws -> ManagerTLS {
    let pin = try #require(try authority.trust.pins.first)
    return ManagerTLS(
      joiningWith: try JoinSecret(pin.text + String(repeating: "0", count: 32)), patience: Self.patience,
      now: { [clock] in clock.now })
  }

  func connected<Result: Sendable>(_ tls: ManagerTLS, _ body: @Sendable (Stub) async throws -> Result) async throws
    -> Result
  {
    try await withClient(tls) { try await body(Stub(wrapping: $0)) }
  }

  func withClient<Result: Sendable>(
    _ credentials: NodeCredentials?, _ body: @Sendable (GRPCClient<HTTP2ClientTransport.Posix>) async throws -> Result
  ) async throws -> Result {
    try await withClient(
      try credentials.map { [clock] in ManagerTLS(CurrentCredentials($0), patience: Self.patience, now: { clock.now }) }
        ?? strangersTLS(), body)
  }

  private func withClient<Result: Sendable>(
    _ tls: ManagerTLS, _ body: @Sendable (GRPCClient<HTTP2ClientTransport.Posix>) async throws -> Result
  ) async throws -> Result {
    let transport = try HTTP2ClientTransport.Posix(
      target: .ipv4(address: "127.0.0.1", port: port), transportSecurity: .customSecure,
      config: .defaults { config in
        config.channelDebuggingCallbacks.onCreateTCPConnection = { channel in
          channel.eventLoop.makeCompletedFuture { try tls.secure(channel) }
        }
      },
      serviceConfig: ServiceConfig(methodConfig: [MethodConfig(names: [.init(service: "")], waitForReady: false)]))
    let client = GRPCClient(transport: transport)
    return try await client.whileConnected { try await body(client) }
  }
}

/// A clock that stands still until it is set.
final class TestTime: Sendable {
  private let time: NIOLockedValueBox<Timestamp>

  init(_ time: Timestamp) { self.time = NIOLockedValueBox(time) }

  var now: Timestamp {
    get { time.withLockedValue { $0 } }
    set { time.withLockedValue { $0 = newValue } }
  }
}

/// The code and message of the error status that a call ends with; nil if it succeeds.
func status(_ body: () async throws -> Void) async -> (code: RPCError.Code, message: String)? {
  do {
    try await body()
    return nil
  } catch let error as RPCError {
    return (error.code, error.message)
  } catch {
    Issue.record("not an RPCError: \(error)")
    return nil
  }
}
