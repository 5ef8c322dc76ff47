import ClusterModel
import GRPCSupport

/// The worker's failure detector for one session. On each tick it decides whether to send a heartbeat, and whether the
/// manager is lost.
///
/// The worker gives up on a silent manager quickly only if another manager is known, and no work in progress would be
/// lost. The detector counts ticks rather than time, so that a pause of this process does not look like the manager's
/// silence.
struct LinkPulse {
  enum Beat: Equatable {
    case nothing, heartbeat
    /// The session is over, for this reason.
    case lost(String)
  }

  /// The manager counts as lost after this many of its heartbeat intervals pass without a message (worker.proto).
  private static let patience = 3
  /// How long a responsive manager may take to open a session: it stores the node, and may be waiting for a leader.
  private static let opening = Duration.seconds(5)
  private static let patientOpening = Duration.seconds(30)
  private static let patientSilence = Duration.seconds(6)
  /// The heartbeat interval and patience to use until the manager sends its settings. The patience is one tick longer
  /// than usual, to allow for connecting.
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
  /// The ticks in which data arrived since the last complete message.
  private var receivingTicks = 0

  /// How long the manager has been silent.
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
    // One tick with data may just be the last complete message. More than one means that a large message is in transit.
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

  /// Returns the minimum silence before the session may end. It is zero when switching managers is cheap.
  private func grace(hasWork: Bool) -> Duration {
    // While dialling, wait longer only if the connection was accepted, since even a busy machine accepts connections.
    guard let workerInterval else { return hasAlternative || receivedBytes == nil ? .zero : Self.patientSilence }
    guard hasAlternative else { return Self.patientSilence }
    // The node may be marked down after four worker intervals, so leave enough time to reach another manager first.
    return hasWork ? workerInterval * 5 / 2 : .zero
  }
}
