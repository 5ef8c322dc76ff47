import ClusterModel
import WarrenAPI
import WarrenProto

/// Events of one kind that lie too close together for a chart to tell them apart.
struct ChartMark: Encodable {
  enum Kind: String, Encodable { case deploy, crash, boot }

  /// Events merge if less than this part of the chart lies between them. That also bounds the number of marks.
  private static let resolution = 400

  let kind: Kind
  /// Names the first event.
  let text: String
  /// The times of the first and the last event, in milliseconds since 1970.
  let from: Int64
  private(set) var to: Int64
  private(set) var count = 1

  /// - Parameter events: oldest first.
  static func merging(_ events: [Warren_V1_Event], since: Timestamp) -> [ChartMark] {
    let reach = ((events.last?.at.seconds ?? 0) - since.wire.seconds) * 1000 / Int64(resolution)
    var marks: [ChartMark] = []
    var latest: [Kind: Int] = [:]
    for event in events {
      guard let kind = kind(of: event) else { continue }
      let time = event.at.seconds * 1000
      if let index = latest[kind], time - marks[index].to <= reach {
        marks[index].to = time
        marks[index].count += 1
      } else {
        latest[kind] = marks.count
        let text = "\(event.name.isEmpty ? event.id : event.name) \(event.action)"
        marks.append(ChartMark(kind: kind, text: text, from: time, to: time))
      }
    }
    return marks
  }

  private static func kind(of event: Warren_V1_Event) -> Kind? {
    switch (event.kind, event.action) {
    case (.stack, "deployed"), (.stack, "rolled-back"), (.service, "updated"), (.service, "rolling-back"): .deploy
    case (.stack, _), (.service, _): nil
    case (_, "crashed"), (_, "memory-kill"): .crash
    case (_, "booted"): .boot
    default: nil
    }
  }
}
