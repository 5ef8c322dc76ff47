import ClusterModel
import GRPCSupport

/// The worker's failure detector for one session. On each tick it decides whether to send a heartbeat, and whether the
/// manager is lost.
///
/// The worker abandons a silent manager quickly only if it knows another manager, and would lose no running work by
/// switching. Silence is counted in ticks, not by a clock, so that a pause of this process is not blamed on the
/// manager.
struct LinkPulse {
  enum Beat: Equatable {
    case nothing, heartbeat
    /// The session is over, for this reason.
    case lost(String)
  }

  /// The manager counts as lost after this many of its heartbeat intervals pass without a message (worker.proto).
  private static let patience = 3
  /// The time limit for opening a session. The manager must store the node, and may first have to wait for a leader.
  private static let opening = Duration.seconds(5)
  private static let patientOpening = Duration.seconds(30)
  private static let patientSilence = Duration.seconds(6)
  /// The heartbeat interval, and the number of silent ticks to tolerate, until the manager sends its settings. One more
  /// tick than usual is tolerated, to allow time for connecting.
  private static let first = (interval: Duration.milliseconds(500), patience: 4)
  private static let sensible = Duration.milliseconds(50)...Duration.seconds(60)

  /// Whether another manager is known, which might answer sooner.
  var hasAlternative = true
  /// How long until the next tick.
  private(set) var interval = Self.first.interval
  private var workerInterval: Duration?
  private var patience = Self.first.patience
  private var missed = 0
  private var sinceBeat = Duration.zero
  private var sinceDial = Duration.zero
  /// The connection's byte count at the last tick; nil while there is no connection.
  private var receivedBytes: Int?
  /// The number of ticks since the last complete message during which data arrived.
  private var receivingTicks = 0

  var silence: Duration { interval * missed }

  /// Records that a complete message arrived from the manager.
  mutating func heard() {
    missed = 0
    receivingTicks = 0
    patience = Self.patience
  }

  mutating func opened(workerInterval: Duration, managerInterval: Duration) {
    self.workerInterval = min(max(workerInterval, Self.sensible.lowerBound), Self.sensible.upperBound)
    interval = min(max(managerInterval, Self.sensible.lowerBound), Self.sensible.upperBound)
  }

  /// Counts one `interval`, and returns what the worker has to do.
  /// - Parameters:
  ///   - total: the bytes that the connection has received so far; nil until it is established.
  ///   - hasOperations: whether operations are running that would be lost with the session.
  mutating func tick(receivedBytes total: Int? = nil, hasOperations: Bool = false) -> Beat {
    if (total ?? 0) - (receivedBytes ?? 0) >= ConnectionTraffic.leastProgress {
      missed = 0
      receivingTicks += 1
    }
    receivedBytes = total
    missed += 1
    // Data in one tick may belong to the last complete message. Data in more ticks means a large message is arriving.
    let grace = grace(hasWork: hasOperations || receivingTicks > 1)
    if missed >= patience, silence >= grace { return .lost("it has been silent for \(silence)") }
    guard let workerInterval else {
      sinceDial += interval
      let limit = hasAlternative ? Self.opening : Self.patientOpening
      return sinceDial < limit ? .nothing : .lost("it did not open a session within \(limit)")
    }
    sinceBeat += interval
    if sinceBeat < workerInterval { return .nothing }
    sinceBeat = .zero
    return .heartbeat
  }

  /// How long the manager may be silent before the session ends. Zero if switching to another manager costs little.
  private func grace(hasWork: Bool) -> Duration {
    // No session yet. Be patient only if the connection was accepted: a manager that is merely busy still accepts.
    guard let workerInterval else { return hasAlternative || receivedBytes == nil ? .zero : Self.patientSilence }
    guard hasAlternative else { return Self.patientSilence }
    // The node may be marked down after four missed heartbeats, so give up early enough to reach another manager.
    return hasWork ? workerInterval * 5 / 2 : .zero
  }
}
