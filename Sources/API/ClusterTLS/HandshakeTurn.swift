import ClusterModel
import NIOConcurrencyHelpers
import NIOCore

/// Makes a transport wait its turn, to limit this process's concurrent handshakes with the same managers.
///
/// A manager cuts the oldest connection of a source that has too many unfinished handshakes (`ConnectionGate.Limits`).
/// A client that follows the logs of a large stack opens more than that at once, and so does a manager that forwards
/// those calls to the leader.
final class HandshakeTurn: Sendable {
  /// The limit of concurrent handshakes. It is half of what a manager allows per source address, because other
  /// processes may share this address.
  private static let mostHandshakes = ConnectionGate.Limits().mostStrangersOfOneSource / 2
  private static let gates = NIOLockedValueBox<[[HostPort]: Gate]>([:])

  private enum State { case unused, held, over }

  private let gate: Gate
  private let state = NIOLockedValueBox(State.unused)

  init(to managers: [HostPort]) {
    gate = Self.gates.withLockedValue { gates in
      let gate = gates[managers] ?? Gate(limit: Self.mostHandshakes)
      gates[managers] = gate
      return gate
    }
  }

  deinit { end() }

  /// Call this before each connection attempt. The first call waits for a handshake slot. A second call means that the
  /// first attempt failed, so it releases the slot; gRPC's backoff spreads out the further attempts.
  func beforeAttempt() async throws {
    guard state.withLockedValue({ $0 == .unused }) else { return end() }
    try await gate.enter()
    state.withLockedValue { $0 = .held }
  }

  private func end() {
    let wasHeld = state.withLockedValue { state in
      guard state == .held else { return false }
      state = .over
      return true
    }
    if wasHeld { gate.leave() }
  }

  /// A handler after TLS that releases the handshake slot when the manager first sends data, which shows that the
  /// handshake is done.
  final class Handler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private var turn: HandshakeTurn?

    init(_ turn: HandshakeTurn) { self.turn = turn }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      turn.take()?.end()
      context.fireChannelRead(data)
    }
  }
}
