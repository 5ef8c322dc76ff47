package import ClusterModel
import Glibc
import HostNetwork
package import Logging
import NIOConcurrencyHelpers
import Sockets

/// Connects a standby group's primary and standby nodes over the WireGuard mesh. It works without a manager.
///
/// It listens only while the node has a standby plan, and accepts connections only from the addresses of other nodes.
package final class PeerChannel: NodeReconciler {
  typealias Handler = @Sendable (_ group: String, _ from: NodeID, PeerConnection) async throws -> Void

  private struct State {
    var keys: [String: [UInt8]] = [:]
    /// The mesh peers, by the id of their network record.
    var peers: [String: MeshPeer] = [:]
    var handlers: [PeerHandshake.Purpose: Handler] = [:]
    var handshakes: [NodeID: Int] = [:]
    var roundTrips: [NodeID: Duration] = [:]
  }

  private static let timeoutSeconds = 5
  /// The maximum number of concurrent handshakes from one node.
  private static let mostHandshakes = 128
  private static let mostRequestBytes = 64 << 10

  let node: NodeID
  private let port: UInt16
  private let logger: Logger
  private let state = NIOLockedValueBox(State())
  private let listenAddresses = AsyncStream.makeStream(of: IPv4Address?.self, bufferingPolicy: .bufferingNewest(1))

  /// - Parameter port: nil for `PeerPort.number`.
  package init(node: NodeID, port: UInt16? = nil, logger: Logger) {
    self.node = node
    self.port = port ?? PeerPort.number
    self.logger = logger
  }

  package func take(_ assignment: Assignment) async {
    let hasPlans = state.withLockedValue { state in
      assignment.apply(\.standbys, to: &state.keys) { $0.key }
      assignment.apply(\.network, to: &state.peers) { if case .peer(let peer) = $0 { peer } else { nil } }
      return !state.keys.isEmpty
    }
    listenAddresses.continuation.yield(hasPlans ? address(of: node) : nil)
  }

  package func run() async {
    var current: IPv4Address?
    var listening: Task<Void, Never>?
    for await address in listenAddresses.stream where address != current {
      listening?.cancel()
      await listening?.value
      current = address
      listening = address.map { address in Task { await listen(at: address) } }
    }
    listening?.cancel()
    await listening?.value
  }

  package func leave() async { await take(.complete([])) }

  /// Sends a small request over a new connection, and returns the answer.
  package func request(_ bytes: [UInt8], to peer: NodeID, in plan: StandbyPlan) async throws -> [UInt8] {
    let connection = try await connect(to: peer, in: plan, for: .request)
    try await connection.send(bytes)
    return try await connection.receive(atMost: Self.mostRequestBytes)
  }

  /// Sets the handler for other nodes' `request` calls. A caller only needs the key of one of this node's standby
  /// plans. Its role in the standby group is not checked.
  package func answerRequests(_ answer: @escaping @Sendable (_ group: String, _ bytes: [UInt8]) async -> [UInt8]) {
    serve(.request) { group, _, connection in
      let request = try await connection.receive(atMost: Self.mostRequestBytes)
      try await connection.send(await answer(group, request))
    }
  }

  func serve(_ purpose: PeerHandshake.Purpose, with handler: @escaping Handler) {
    state.withLockedValue { $0.handlers[purpose] = handler }
  }

  /// Opens an authenticated connection to the peer.
  /// - Throws: `unavailable` when the peer cannot be reached or refuses the key.
  func connect(
    to peer: NodeID, in plan: StandbyPlan, for purpose: PeerHandshake.Purpose
  ) async throws -> PeerConnection {
    guard let local = address(of: node), let remote = address(of: peer) else {
      throw WarrenError(.unavailable, "one of the two nodes is not in the cluster network; run 'warren doctor' on both")
    }
    let connection = connection(try Socket(AF_INET, .stream), with: remote)
    try await connection.connect(from: local, to: RawAddress(remote, port: port))
    try await PeerHandshake(purpose: purpose, group: plan.id).offer(on: connection, key: plan.key)
    if let trip = connection.socket.shortestRoundTrip {
      state.withLockedValue { $0.roundTrips[peer] = min(trip, $0.roundTrips[peer] ?? trip) }
    }
    return connection
  }

  /// The shortest round trip of this daemon's connections to the peer.
  func roundTrip(to peer: NodeID) -> Duration? { state.withLockedValue { $0.roundTrips[peer] } }

  private func connection(_ socket: Socket, with remote: IPv4Address) -> PeerConnection {
    socket.setTimeout(seconds: Self.timeoutSeconds)
    return PeerConnection(socket, peer: "\(remote):\(port)")
  }

  private func address(of node: NodeID) -> IPv4Address? {
    state.withLockedValue { $0.peers.values.first { $0.id == node }?.address }
  }

  private func listen(at address: IPv4Address) async {
    var backoff = ExponentialBackoff(.milliseconds(100)...(.seconds(10)))
    await withDiscardingTaskGroup { group in
      repeat {
        do {
          for await arrival in try PeerListener.arrivals(at: RawAddress(address, port: port)) {
            backoff.reset()
            group.addTask { await self.serve(arrival) }
          }
        } catch {
          logger.warning("peer.listen-failed", metadata: ["address": "\(address):\(port)", "error": "\(error)"])
        }
      } while (try? await Task.sleep(for: backoff.next())) != nil
    }
  }

  private func serve(_ arrival: PeerListener.Arrival) async {
    let source = state.withLockedValue { $0.peers.values.first { $0.address == arrival.source }?.id }
    guard let source, source != node else { return }
    let connection = connection(arrival.socket, with: arrival.source)
    do {
      guard let handshake = try await authenticate(connection, from: source) else { return }
      let handler = state.withLockedValue { $0.handlers[handshake.purpose] }
      try await handler?(handshake.group, source, connection)
    } catch {
      logger.debug("peer.connection-ended", metadata: ["peer": "\(source)", "error": "\(error)"])
    }
  }

  private func authenticate(_ connection: PeerConnection, from source: NodeID) async throws -> PeerHandshake? {
    let count = state.withLockedValue { state in
      state.handshakes[source, default: 0] += 1
      return state.handshakes[source, default: 0]
    }
    defer { state.withLockedValue { $0.handshakes[source]? -= 1 } }
    guard count <= Self.mostHandshakes else { return nil }
    return try await withDeadline(.seconds(Self.timeoutSeconds)) { [state] in
      try await PeerHandshake.accept(on: connection) { group in state.withLockedValue { $0.keys[group] } }
    }
  }
}
