import ClusterModel
import WarrenAPI
import WarrenProto

/// The crashes and out-of-memory kills of the last 24 hours, so that `warren status` need not read the whole event log.
struct RecentIncidents {
  static let period = Duration.seconds(86_400)
  private static let mostEvents = 20_000
  private static let mostListed = 100

  private var events: [(key: [String], at: Timestamp)] = []

  mutating func add(_ event: Warren_V1_Event) {
    guard [Warren_V1_Event.crashAction, Warren_V1_Event.memoryKillAction].contains(event.action) else { return }
    let time = Timestamp(wire: event.at)
    events.append(([event.serviceName, event.action], time))
    events.removeFirst(max(events.prefix { time - $0.at > Self.period }.count, events.count - Self.mostEvents))
  }

  /// The incidents grouped by service and action, most recent first.
  func summary(at now: Timestamp) -> [Warren_V1_Incident] {
    let groups = Dictionary(grouping: events.filter { now - $0.at < Self.period }, by: \.key)
    let all = groups.map { key, events in
      Warren_V1_Incident.with {
        $0.service = key[0]
        $0.action = key[1]
        $0.count = UInt32(clamping: events.count)
        $0.lastAt = (events.map(\.at).max() ?? now).wire
      }
    }
    let sorted = all.sorted { ($1.lastAt.seconds, $0.service, $0.action) < ($0.lastAt.seconds, $1.service, $1.action) }
    return Array(sorted.prefix(Self.mostListed))
  }
}
