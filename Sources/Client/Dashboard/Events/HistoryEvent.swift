import ClusterModel
import WarrenAPI
import WarrenProto

/// The resource usage history of a service or a stack, and the events to mark on its charts.
struct HistoryEvent: Encodable {
  private static let mostMarks = 300

  let since: EncodableMessage
  let periods: [EncodableMessage]
  let marks: [EncodableMessage]
  let notes: [String]

  init(_ usage: Warren_V1_ListUsageResponse, marks: [Warren_V1_Event], within timeline: Timeline, since: Timestamp) {
    var timeline = timeline
    let query = UsageQuery(since: since, step: Duration(wire: usage.step))
    let sum = usage.history.filter { timeline.services.contains($0.name) && !$0.isNode }.map(UsageSeries.init(wire:))
      .reduce(UsageSeries(service: "", periods: [])) { $0.beside($1, query) }
    self.since = EncodableMessage(since.wire)
    periods = sum.periods.map { EncodableMessage($0.wire) }
    self.marks = marks.filter { timeline.includes($0) }.suffix(Self.mostMarks).map(EncodableMessage.init)
    notes = usage.notes
  }

  @Sendable static func isMark(_ event: Warren_V1_Event) -> Bool {
    switch event.kind {
    case .stack: ["deployed", "rolled-back"].contains(event.action)
    case .service: ["updated", "rolling-back"].contains(event.action)
    default: ["crashed", "memory-kill"].contains(event.action)
    }
  }
}
