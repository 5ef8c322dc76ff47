import ClusterModel
import WarrenAPI
import WarrenProto

/// The resource usage history of a service, a stack or a node, and the events to mark on its charts.
struct HistoryEvent: Encodable {
  /// What one stack, or one service without a stack, has used on a node.
  struct Share: Encodable {
    let name: String
    let isStack: Bool
    let total: EncodableMessage
  }

  private let since: EncodableMessage
  private let periods: [EncodableMessage]
  private let marks: [ChartMark]
  private let notes: [String]
  private var shares: [Share] = []

  init(_ usage: Warren_V1_ListUsageResponse, _ events: [Warren_V1_Event], since: Timestamp, ofNode node: String? = nil)
  {
    let own = usage.history.filter { node == nil ? !$0.isNode : $0.isNode && $0.name == node }
    self.since = EncodableMessage(since.wire)
    periods = Self.sum(own, of: usage, since: since).periods.map { EncodableMessage($0.wire) }
    marks = ChartMark.merging(events, since: since)
    notes = usage.notes
  }

  mutating func addShares(_ usage: Warren_V1_ListUsageResponse, of services: [Warren_V1_Service], since: Timestamp) {
    let stacks = services.indexed(by: \.spec.name).compactMapValues(\.stack)
    let groups = Dictionary(grouping: usage.history.filter { !$0.isNode }) { stacks[$0.name] ?? $0.name }
    shares = groups.sorted(on: \.key).compactMap { name, series in
      Self.sum(series, of: usage, since: since).total.map {
        Share(name: name, isStack: stacks[series[0].name] != nil, total: EncodableMessage($0.wire))
      }
    }
  }

  private static func sum(
    _ series: [Warren_V1_UsageSeries], of usage: Warren_V1_ListUsageResponse, since: Timestamp
  ) -> UsageSeries {
    let query = UsageQuery(since: since, step: Duration(wire: usage.step))
    return series.map(UsageSeries.init(wire:)).reduce(UsageSeries(service: "", periods: [])) { $0.beside($1, query) }
  }
}
