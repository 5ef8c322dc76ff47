import ClusterModel
import WarrenAPI
import WarrenProto

/// The crashes, out-of-memory kills, outages, and failed backups and operations of the last 24 hours, so that `warren status` need
/// not read the whole event log.
struct RecentIncidents {
  static let period = Duration.seconds(86_400)
  static let actions = [
    Warren_V1_Event.crashAction, Warren_V1_Event.memoryKillAction, Warren_V1_Event.failureAction,
    Warren_V1_Event.outageAction,
  ]
  private static let mostEvents = 20_000
  private static let mostListed = 100

  private var events: [(key: [String], at: Timestamp, length: Duration)] = []

  mutating func add(_ event: Warren_V1_Event) {
    let isWork = event.kind == .operation
    // A task that has failed has an event of its own for the crash.
    guard Self.actions.contains(event.action), isWork == (event.action == Warren_V1_Event.failureAction) else { return }
    let time = Timestamp(wire: event.at)
    let isOfNode = event.kind == .node
    let key = [
      isWork || isOfNode ? "" : event.serviceName, event.action, isWork ? event.name : "", isOfNode ? event.id : "",
    ]
    events.append((key, time, Duration(wire: event.length)))
    events.removeFirst(max(events.prefix { time - $0.at > Self.period }.count, events.count - Self.mostEvents))
  }

  /// The incidents grouped by service or work, and by action, most recent first.
  func summary(at now: Timestamp) -> [Warren_V1_Incident] {
    let groups = Dictionary(grouping: events.filter { now - $0.at < Self.period }, by: \.key)
    let all = groups.map { key, events in
      Warren_V1_Incident.with {
        $0.service = key[0]
        $0.action = key[1]
        $0.work = key[2]
        $0.nodeID = key[3]
        if !key[3].isEmpty { $0.length = events.map(\.length).reduce(.zero, +).wire }
        $0.count = UInt32(clamping: events.count)
        $0.lastAt = (events.map(\.at).max() ?? now).wire
      }
    }
    let sorted = all.sorted {
      ($1.lastAt.seconds, $0.service, $0.action, $0.work) < ($0.lastAt.seconds, $1.service, $1.action, $1.work)
    }
    return Array(sorted.prefix(Self.mostListed))
  }
}
