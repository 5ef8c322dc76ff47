import ClusterModel
import GRPCSupport

/// Tells from the ticks of a clock when a worker has to send a heartbeat, and when its manager is gone.
///
/// A silent manager is left quickly only when that is cheap: there is another to go to, and no work would be undone.
/// Ticks are counted rather than time, so that a pause of this process is not held against the manager.
struct LinkPulse {
  enum Beat: Equatable {
    case nothing, heartbeat
    /// Why the session is over.
    case lost(String)
  }

  /// Of the manager's intervals without a sign of life (worker.proto).
  private static let patience = 3
  /// How long a manager that lives may take to open a session: it stores the node, and may be waiting for a leader.
  private static let opening = Duration.seconds(5)
  private static let patientOpening = Duration.seconds(30)
  private static let patientSilence = Duration.seconds(6)
  /// Before the manager has said how often: the first sign of life takes a connection.
  private static let first = (interval: Duration.milliseconds(500), patience: 4)
  private static let sensible = Duration.milliseconds(50)...Duration.seconds(60)

  /// Another manager is known, and may answer sooner.
  var hasAlternative = true
  /// How long until the next tick.
  private(set) var interval = Self.first.interval
  private var workerInterval: Duration?
  private var patience = Self.first.patience
  private var missed = 0
  private var sinceBeat = Duration.zero
  private var sinceDial = Duration.zero
  /// At the last tick; nil while there is no connection.
  private var receivedBytes: Int?
  /// Ticks in which data arrived, since the last whole message.
  private var receivingTicks = 0

  /// How long nothing has come from the manager.
  var silence: Duration { interval * missed }

  /// A whole message came from the manager.
  mutating func heard() {
    missed = 0
    receivingTicks = 0
    patience = Self.patience
  }

  mutating func opened(workerInterval: Duration, managerInterval: Duration) {
    self.workerInterval = min(max(workerInterval, Self.sensible.lowerBound), Self.sensible.upperBound)
    interval = min(max(managerInterval, Self.sensible.lowerBound), Self.sensible.upperBound)
  }

  /// The interval has passed.
  /// - Parameters:
  ///   - total: what the connection has received so far; nil until it is made.
  ///   - hasOperations: work is under way that would end with the session.
  mutating func tick(receivedBytes total: Int? = nil, hasOperations: Bool = false) -> Beat {
    if (total ?? 0) - (receivedBytes ?? 0) >= ConnectionTraffic.leastProgress {
      missed = 0
      receivingTicks += 1
    }
    receivedBytes = total
    missed += 1
    // The data of one tick may have been the last message itself.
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

  /// How long a silence may last when leaving is not cheap.
  private func grace(hasWork: Bool) -> Duration {
    // A machine that accepts no connection is not merely busy.
    guard let workerInterval else { return hasAlternative || receivedBytes == nil ? .zero : Self.patientSilence }
    guard hasAlternative else { return Self.patientSilence }
    // The node is down after four intervals at the earliest, and must have reached another manager by then.
    return hasWork ? workerInterval * 5 / 2 : .zero
  }
}
