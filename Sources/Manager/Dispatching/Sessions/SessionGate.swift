import ClusterModel
import GRPCSupport
import WarrenAPI
import WarrenProto

/// The manager's rules for one session, as a state machine without I/O. It validates the worker's messages, limits
/// their rate, and decides when the worker has been silent for too long.
struct SessionGate {
  /// A message for which the worker awaits an answer.
  enum Request {
    case update(ClusterNode)
    case report([TaskStatusUpdate], backups: [BackupRecord])
    case leases([LeaseRequest])
    /// A request that cannot be decoded or accepted. It is answered with the error, and the session goes on.
    case invalid(WarrenError)
  }

  enum Action {
    case none
    case open(ClusterNode)
    case request(Request, number: UInt64)
  }

  /// The most unanswered requests that a worker may have. A normal worker has one status report in flight at a time,
  /// and sometimes a node update as well. The limit also leaves room for requests about leases and backups.
  static let mostRequests = 6
  /// The most heartbeats that a worker may send within one manager interval. This is generous even for a worker whose
  /// interval is as short as the manager's.
  static let mostHeartbeats = 16

  /// The node that the connection's certificate names.
  let peer: NodeID
  private let timing: SessionTiming
  private var isOpen = false
  private var requests = 0
  private var heartbeats = 0
  /// The number of ticks since the last message from the worker.
  private var missed = 0
  private var receivedBytes = 0
  /// The number of ticks that brought data since the last heartbeat. Heartbeats may be queued behind that data.
  private var busyTicks = 0

  init(peer: NodeID, timing: SessionTiming) {
    self.peer = peer
    self.timing = timing
  }

  /// A lower bound on how long the worker has been silent.
  var silence: Duration { timing.managerInterval * max(missed - 1, 0) }

  /// Checks a message from the worker, and returns what to do with it.
  /// - Throws: when the message breaks the protocol or a limit, which ends the session.
  mutating func take(_ message: Warren_V1_WorkerMessage) throws(WarrenError) -> Action {
    missed = 0
    switch message.message {
    case .open(let open):
      if isOpen {
        throw WarrenError(
          .invalidArgument, "node \(peer) opened its session twice; the worker may be damaged; restart it")
      }
      isOpen = true
      return .open(try own(ClusterNode(wire: open.node)))
    case .node(let update): return try admit(read(update), number: update.number)
    case .report(let report): return try admit(read(report), number: report.number)
    case .leases(let asked): return try admit(.leases(asked.requests.map(LeaseRequest.init)), number: asked.number)
    // An unknown message, from a later version, counts as a heartbeat.
    case .heartbeat, nil:
      heartbeats += 1
      if heartbeats > Self.mostHeartbeats + busyTicks { throw flood("heartbeats") }
      return .none
    }
  }

  /// Records that a request was answered, which makes room for another.
  mutating func answered() { requests -= 1 }

  /// Records that one `managerInterval` has passed. Bytes of an incomplete message also count as a sign of life.
  /// - Parameter total: the bytes that the connection has received so far.
  /// - Throws: when the worker has been silent for too long.
  mutating func tick(receivedBytes total: Int = 0) throws(WarrenError) {
    if heartbeats > 0 { busyTicks = 0 }
    if total - receivedBytes >= ConnectionTraffic.leastProgress {
      missed = 0
      busyTicks += 1
    }
    receivedBytes = total
    heartbeats = 0
    missed += 1
    if timing.managerInterval * missed < timing.workerInterval * SessionTiming.patience { return }
    throw WarrenError(.unavailable, "node \(peer) has been silent for \(silence); its session is over; open another")
  }

  private mutating func admit(_ request: Request, number: UInt64) throws(WarrenError) -> Action {
    guard isOpen else {
      throw WarrenError(.failedPrecondition, "node \(peer) has no session here; open comes first; send it")
    }
    requests += 1
    if requests > Self.mostRequests { throw flood("requests") }
    return .request(request, number: number)
  }

  private func read(_ update: Warren_V1_NodeUpdate) -> Request {
    do throws(WarrenError) { return .update(try own(ClusterNode(wire: update.node))) } catch { return .invalid(error) }
  }

  private func read(_ report: Warren_V1_StatusReport) -> Request {
    var updates: [TaskStatusUpdate] = []
    do throws(WarrenError) {
      for update in report.updates { updates.append(try TaskStatusUpdate(wire: update)) }
    } catch {
      return .invalid(error)
    }
    return .report(updates, backups: report.backups.map(BackupRecord.init(wire:)))
  }

  private func flood(_ what: String) -> WarrenError {
    WarrenError(
      .resourceExhausted, "node \(peer) sends too many \(what) at once; the worker may be damaged; restart it")
  }

  private func own(_ node: ClusterNode) throws(WarrenError) -> ClusterNode {
    if node.id == peer {
      var node = node
      // A node's keys are set when it is admitted. Its worker may not change them.
      node.keys = []
      return node
    }
    throw WarrenError(
      .permissionDenied,
      "node \(peer) may not act for node \(node.id); start the worker of that node with its own certificate")
  }
}
