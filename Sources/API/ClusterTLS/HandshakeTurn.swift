import ClusterModel
import NIOConcurrencyHelpers
import NIOCore

/// Limits how many TLS handshakes this process runs at once with the same managers. Further connections wait.
///
/// When one address has too many unfinished handshakes, a manager closes the oldest (`ConnectionGate.Limits`). A client
/// that follows the logs of many containers would exceed that limit, as would a manager that forwards such calls.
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

  /// Call this before each connection attempt. The first call waits until the limit allows another handshake. A second
  /// call means that the first attempt failed, and frees its place. Retries do not wait, since gRPC backs them off.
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

  /// Lets the next handshake start once the manager sends its first data, which shows that this handshake is done. Add
  /// it after the TLS handler.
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
