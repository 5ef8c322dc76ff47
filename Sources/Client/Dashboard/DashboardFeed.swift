package import ClusterModel
import SwiftProtobuf
import WarrenAPI

/// A stream of updates that a dashboard page subscribes to. Every page subscribes to `cluster`. A page may add one feed
/// for its current view, and one for its charts or its log.
package enum DashboardFeed: Sendable, Equatable {
  package enum Subject: Sendable, Equatable {
    case service(String), stack(String), node(String)
  }

  package enum Lines: Sendable, Equatable {
    /// The lines after a time, or else the last ones, and then each new one.
    case live(after: Timestamp?)
    case matches(String)
    /// One page of about `count` lines. Without a time, it ends with the newest line.
    case page(before: Timestamp?, count: Int)
    case laterPage(after: Timestamp, count: Int)
  }

  case cluster, peers, volumes
  case overview(days: Int), events(days: Int, isNotable: Bool)
  case service(String), stack(String, days: Int), node(String, days: Int)
  /// The notable events around a time.
  case moment(Subject, Timestamp)
  case logs(Subject, Lines)
  case history(Subject, days: Int)

  private static let mostLines = 5000

  /// - Parameter parameter: looks up a parameter of the URL's query.
  init?(_ name: Substring, parameter: (Substring) -> String?) {
    let days = min(max(parameter("days").flatMap { Int($0) } ?? 1, 1), 30)
    switch (name, parameter("name")) {
    case ("cluster", _): self = .cluster
    case ("overview", _): self = .overview(days: days)
    case ("peers", _): self = .peers
    case ("volumes", _): self = .volumes
    case ("events", _): self = .events(days: days, isNotable: parameter("notable") != nil)
    case ("service", let service?): self = .service(service)
    case ("stack", let stack?): self = .stack(stack, days: days)
    case ("node", let node?): self = .node(node, days: days)
    case (_, let target?):
      guard let match = name.wholeMatch(of: /(?:(service|stack|node)-)?(?:(logs)|moment|history-(1|7|30))/) else {
        return nil
      }
      let subject: Subject = match.1 == "stack" ? .stack(target) : match.1 == "node" ? .node(target) : .service(target)
      if match.2 != nil {
        self = .logs(subject, Self.lines(parameter))
      } else if let days = match.3.flatMap({ Int($0) }) {
        self = .history(subject, days: days)
      } else {
        guard let time = Self.time(parameter("at")) else { return nil }
        self = .moment(subject, time)
      }
    default: return nil
    }
  }

  private static func lines(_ parameter: (Substring) -> String?) -> Lines {
    if let text = parameter("search") { return .matches(text) }
    let after = time(parameter("after"))
    guard let count = parameter("count").flatMap({ Int($0) }).map({ min(max($0, 1), mostLines) }) else {
      return .live(after: after)
    }
    return after.map { .laterPage(after: $0, count: count) } ?? .page(before: time(parameter("before")), count: count)
  }

  /// Parses RFC 3339.
  private static func time(_ text: String?) -> Timestamp? {
    text.flatMap { try? Google_Protobuf_Timestamp(jsonString: "\"\($0)\"") }.map(Timestamp.init(wire:))
  }
}
