import Logging
import NIOCore
import Raft

/// This member's outgoing connection to one peer for one `Purpose`. It reconnects whenever the connection ends. Use it
/// only on the event loop.
final class Link {
  private enum State {
    case waiting(Scheduled<Void>?)
    case dialing(OutgoingConnection)
    case up(OutgoingConnection)
    case closed
  }

  /// The maximum bytes per write. A large write would block the event loop and delay heartbeats on the control link.
  private static let batch = 256 << 10

  private let purpose: Purpose
  private let peer: Peer
  private let core: TransportCore
  private var state = State.waiting(nil)
  private var backoff = Backoff()
  /// Whether this member had reached any peer before the latest attempt began. `ElectionHold` ignores earlier failures.
  private var beganAfterContact = false

  init(_ purpose: Purpose, _ peer: Peer, _ core: TransportCore) {
    self.purpose = purpose
    self.peer = peer
    self.core = core
  }

  var connection: OutgoingConnection? {
    switch state {
    case .dialing(let connection), .up(let connection): connection
    case .waiting, .closed: nil
    }
  }

  var isConnected: Bool { if case .up = state { true } else { false } }

  /// Sends a status, or drops it if the connection is down or congested: the next one follows within a second.
  func send(_ status: PeerStatus) {
    guard case .up(let connection) = state, let channel = connection.channel, channel.isWritable else { return }
    var buffer = channel.allocator.buffer(capacity: 48)
    try? Frame.status(status).write(to: &buffer)
    channel.writeAndFlush(buffer, promise: nil)
  }

  /// Cuts the current backoff short, because the member may have come back or just died.
  func hurry() {
    guard case .waiting(let timer) = state, backoff.hurry(at: core.now) || timer == nil else { return }
    timer?.cancel()
    wait()
  }

  /// Abandons the current connection attempt and starts another, after the peer's port has changed. Another program may
  /// now own the old port, and could accept the connection without ever answering.
  func redial() {
    if case .dialing(let connection) = state { connection.abandon() }
    hurry()
  }

  private func wait() {
    let delay = backoff.next(&core.random)
    if delay == .zero { return dial() }
    state = .waiting(core.loop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { self.dial() })
  }

  private func dial() {
    // A timer can still fire if it was cancelled in the same iteration of the event loop.
    guard case .waiting = state else { return }
    core.outbox.open(peer.id, purpose)
    beganAfterContact = core.electionHold.hasBegun
    let limit = backoff.isHurried && peer.isSuspected ? core.limits.hurriedHandshake : core.limits.handshake
    let callbacks = OutgoingConnection.Callbacks(
      up: { self.isUp() },
      writable: { self.drain() },
      ended: { self.ended($0) })
    let connection = core.connection(to: peer, purpose, limit: limit, callbacks)
    state = .dialing(connection)
    core.connect(connection, to: peer.dialAddress, limit: limit)
  }

  private func isUp() {
    guard case .dialing(let connection) = state else { return }
    state = .up(connection)
    peer.connected()
    core.madeContact()
    core.electionHold.settle(peer.id)
    drain()
  }

  private func ended(_ ending: OutgoingConnection.Ending) {
    if case .closed = state { return }
    state = .waiting(nil)
    core.dropped(core.outbox.close(peer.id, purpose), for: peer)
    switch ending {
    case .failed(let answered):
      if !answered { peer.trySecondPort(of: core.configuration.defaultPorts, on: core.loop) }
      // A fast reconnect has a short timeout that a distant peer can miss, so its failure is not counted here.
      if answered || beganAfterContact && !(backoff.isHurried && peer.isSuspected) { core.electionHold.settle(peer.id) }
      if purpose == .control { peer.failed(answered: answered) }
      if case .waiting(nil) = state { wait() }
    case .abandoned: break
    case .ended(let end):
      backoff.ended(at: core.now)
      peer.ended(end)
      if case .waiting(nil) = state { wait() }
    }
  }

  /// Writes queued messages for as long as the channel is writable.
  func drain() {
    guard case .up(let connection) = state, let channel = connection.channel else { return }
    while channel.isWritable {
      let messages = core.outbox.take(peer.id, purpose, bytes: Self.batch)
      if messages.isEmpty { break }
      var buffer = channel.allocator.buffer(capacity: messages.reduce(0) { $0 + $1.queueSize })
      var unsendable = 0
      for message in messages {
        do { try Frame.message(message).write(to: &buffer) } catch {
          unsendable += 1
          core.incidents.report(.unsendable, ["peer": "\(peer.id)", "kind": "\(message.kind)", "reason": "\(error)"])
        }
      }
      peer.metrics.sent(messages.count - unsendable, bytes: buffer.readableBytes)
      core.dropped(unsendable, for: peer)
      channel.writeAndFlush(buffer, promise: nil)
    }
    if purpose == .bulk { peer.metrics.queued(bytes: core.outbox.queuedBytes(peer.id)) }
  }

  /// Writes the queued messages. The future completes once the kernel has the data. Returns nil if not connected.
  func flush() -> EventLoopFuture<Void>? {
    guard case .up(let connection) = state, let channel = connection.channel else { return nil }
    drain()
    return channel.writeAndFlush(ByteBuffer())
  }

  func close() {
    let connection = connection
    if case .waiting(let timer) = state { timer?.cancel() }
    state = .closed
    _ = core.outbox.close(peer.id, purpose)
    connection?.close()
  }
}
