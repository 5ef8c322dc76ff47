import ClusterModel
import Containerd
import FileCopy
import Foundation
import Sockets
import VolumeStorage
import WarrenAPI
import WarrenProto

/// The primary's side of a streamed log: it finds the group's PostgreSQL server, and lets the standby's node read that
/// server's log through its loopback interface. See docs/design/wal.md.
actor WALSource {
  /// One stream. It belongs to one run of one server.
  private struct Session {
    var plan: StandbyPlan
    var container: String
    var postmaster: Postmaster
    var user: String
    var server: PostgresServer
    /// The open connections to the server.
    var sockets: [Socket] = []
  }

  /// One for psql, and one for pg_receivewal.
  private static let mostConnections = 2
  private static let relayPause: UInt32 = 20_000
  /// How long a stopping server may still send. Its shutdown waits for the receiver, which may be slow or gone.
  private static let stopWait = Duration.seconds(2)

  private let copies: DataCopier
  private let holdsLease: @Sendable (StandbyPlan) async -> Bool
  private var plans: [String: StandbyPlan] = [:]
  /// By ticket.
  private var sessions: [String: Session] = [:]

  init(copies: DataCopier, holdsLease: @escaping @Sendable (StandbyPlan) async -> Bool) {
    self.copies = copies
    self.holdsLease = holdsLease
  }

  /// - Parameter plans: the plans with this node as the primary.
  func follow(_ plans: [String: StandbyPlan]) {
    self.plans = plans.filter(\.value.streamsWAL)
    end { self.plans[$0.plan.id]?.continuesStream(of: $0.plan) != true }
  }

  func expectStop(of container: String) {
    guard sessions.values.contains(where: { $0.container == container }) else { return }
    Task {
      try await Task.sleep(for: Self.stopWait)
      end { $0.container == container }
    }
  }

  /// Serves the control connection of one stream.
  /// - Parameter note: gets each state that the standby's node reports, and nil at the end.
  nonisolated func serve(
    _ group: String, from node: NodeID, _ connection: PeerConnection,
    note: @escaping @Sendable (WALStreamState?, PostgresServer) async -> Void
  ) async throws {
    try await ReplicationLink.run(over: connection) { [self] link in
      let ticket = UUID().uuidString
      var server: PostgresServer?
      var problem = ""
      do {
        guard case .beginStream(let epoch) = try await link.receive() else { throw ReplicationMessage.unexpected }
        server = try await begin(ticket, group: group, epoch: epoch, for: node)
        if let server {
          var message = try await link.ask(.server(server, ticket: ticket))
          while case .stream(let state) = message {
            await note(state, try await check(ticket))
            message = try await link.ask(.done)
          }
        }
      } catch {
        problem = (error as? WarrenError)?.message ?? "its data directory cannot be read; check the node's disk"
      }
      await end(ticket)
      if let server { await note(nil, server) }
      // The standby's node closes the connection when it has read the answer.
      _ = try await link.ask(.noStream(problem: problem))
    }
  }

  /// Carries one connection of the standby's node to the server, which trusts its loopback interface. So this node
  /// writes the startup message itself, and admits only requests for the log.
  func relay(_ connection: PeerConnection, from node: NodeID) async throws {
    let ticket = String(decoding: try await connection.receive(atMost: 64), as: UTF8.self)
    guard let session = sessions[ticket], session.plan.standbyNode == node,
      session.sockets.count < Self.mostConnections
    else { return }
    let socket = try Socket(AF_INET, .stream, in: session.postmaster.networkNamespace)
    sessions[ticket]?.sockets.append(socket)
    try await onOwnThread { [port = session.postmaster.port] in
      try socket.connect(to: RawAddress(IPv4Address(bytes: [127, 0, 0, 1]), port: port))
    }
    try await PostgresRelay(client: connection.socket, server: socket, pauseMicroseconds: Self.relayPause).run {
      [user = session.user] request in
      if request.type == nil { return .startup(user: user) }
      guard request.onlyReadsLog else { throw PostgresRequest.refusal }
      return request
    }
  }

  /// - Returns: nil if no container writes to the data.
  private func begin(_ ticket: String, group: String, epoch: UInt64, for node: NodeID) async throws -> PostgresServer? {
    guard let plan = plans[group], plan.epoch == epoch, plan.standbyNode == node else {
      throw WarrenError(.unavailable, "the two nodes disagree about the standby; check that both reach a manager")
    }
    guard let (container, postmaster) = try await findServer(of: plan) else { return nil }
    var server = try await onOwnThread { try postmaster.describe(isOnlyMember: plan.volumes.count == 1) }
    let task = try ClusterTask(wire: Warren_V1_Task(serializedBytes: try await copies.containers.memo(of: container)))
    server.image = task.spec.container.image
    server.imageDigest = task.status.imageDigest
    server.memoryBytes = task.spec.limits.memoryBytes
    server.nanoCPUs = task.spec.limits.nanoCPUs
    let user = try await user(in: container)
    end { $0.plan.id == group }
    sessions[ticket] = Session(plan: plan, container: container, postmaster: postmaster, user: user, server: server)
    try await check(ticket)
    return server
  }

  /// - Returns: the server's files as they are now.
  /// - Throws: if the stream has to end.
  @discardableResult private func check(_ ticket: String) async throws -> PostgresServer {
    guard let session = sessions[ticket], plans[session.plan.id]?.continuesStream(of: session.plan) == true else {
      throw WarrenError(.unavailable, "the server has stopped, or its standby has changed; a new stream follows")
    }
    guard await holdsLease(session.plan) else {
      throw WarrenError(.unavailable, "the volume's node has no lease; check that it reaches a manager")
    }
    let isOnlyMember = session.plan.volumes.count == 1
    let now = try await onOwnThread { [postmaster = session.postmaster] in
      try postmaster.describe(isOnlyMember: isOnlyMember)
    }
    if now.directory == session.server.directory { return now }
    throw WarrenError(.unavailable, "the server's volume has changed; a new stream follows")
  }

  private func findServer(of plan: StandbyPlan) async throws -> (container: String, postmaster: Postmaster)? {
    try await copies.waitForAdoption()
    var isWritten = false
    for volume in plan.volumes where volume.shared == nil {
      let data = try await copies.locate(CopiedData(volume))
      for container in copies.users.withLockedValue({ $0.writers(of: [data.path]) }).sorted() {
        isWritten = true
        let found = try await onOwnThread { [containers = copies.containers] in
          Postmaster.find(in: data, id: volume.dataID, among: containers.pids(in: container))
        }
        if let found { return (container, found) }
      }
    }
    guard isWritten else { return nil }
    throw WarrenError(
      .notFound, "no PostgreSQL server runs on the data; start it, or remove 'wal' from the standby of other data")
  }

  /// The superuser, by the variables of the official image.
  private func user(in container: String) async throws -> String {
    let environment = try await copies.containers.environment(of: container).map(\.keyAndValue)
    func value(_ key: String) -> String? { environment.last { $0.key == key && $0.value != "" }?.value }
    var user = value("POSTGRES_USER")
    if user == nil, let file = value("POSTGRES_USER_FILE") {
      try await copies.containers.withRoot(of: container) { descriptor in
        let root = try FileRoot(descriptor: descriptor, ofContainer: container)
        user = try? await onOwnThread { String(try root.text(ofFile: file, atMost: 64).prefix { !$0.isNewline }) }
      }
    }
    return (user ?? value("PGUSER") ?? "postgres").clipped(toBytes: 63)
  }

  private func end(_ ticket: String) {
    for socket in sessions.removeValue(forKey: ticket)?.sockets ?? [] { socket.shutDown() }
  }

  private func end(where isOver: (Session) -> Bool) {
    for (ticket, session) in sessions where isOver(session) { end(ticket) }
  }
}
