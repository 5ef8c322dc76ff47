import ClusterModel
import Foundation
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Sends a browser the recorded events and usage.
struct HistoryFeeds: Sendable {
  private typealias Filter = (Warren_V1_Event) -> Bool

  private static let mostEvents = 1000
  /// How far the events of a moment reach in each direction.
  private static let momentLength = Duration.seconds(1800)

  let parts: FeedParts
  let call: CallOptions

  private var client: WarrenClient { parts.client }

  func headlines(days: Int) async { await follow(days: days, isNotable: true) { \.isHeadline } }

  func events(days: Int, isNotable: Bool) async { await follow(days: days, isNotable: isNotable) { { _ in true } } }

  func timeline(of subject: DashboardFeed.Subject, days: Int) async {
    await follow(days: days, isNotable: true) { try await filter(for: subject) }
  }

  func events(of subject: DashboardFeed.Subject, around time: Timestamp) async {
    await parts.follow("events", every: .seconds(60)) {
      let events = try await recorded(since: time + Self.momentLength * -1, until: time + Self.momentLength)
      return try Self.json(of: events.filter(try await filter(for: subject)))
    }
  }

  func usage(of subject: DashboardFeed.Subject, days: Int) async {
    await parts.follow("history", every: .seconds(60)) {
      let since = Self.time(daysAgo: days)
      let marks = try await recorded(since: since).filter(try await filter(for: subject))
      let services = try await client.allServices(call)
      func usage(of names: [String], on node: String = "", points: Int = UsageQuery.mostPoints) async throws
        -> Warren_V1_ListUsageResponse
      {
        try await client.usageHistory(since: since, points: points, of: names, on: node, .defaults)
      }
      switch subject {
      case .service(let name): return try HistoryEvent(try await usage(of: [name]), marks, since: since).json()
      case .stack(let name):
        let names = try await client.services(ofStack: name, call).map(\.spec.name)
        return try HistoryEvent(try await usage(of: names), marks, since: since).json()
      case .node(let name):
        // The empty name stands for the machine. One answer has no room for all services at this resolution.
        var event = HistoryEvent(try await usage(of: [""], on: name), marks, since: since, ofNode: name)
        event.addShares(try await usage(of: [], on: name, points: 48), of: services, since: since)
        return try event.json()
      }
    }
  }

  /// Sends the recorded events at once, and then each new one, until the manager ends the stream.
  private func follow(days: Int, isNotable: Bool, makeFilter: @escaping @Sendable () async throws -> Filter) async {
    let since = Self.time(daysAgo: days)
    await StaleReads.allowed {
      do {
        let past = try await recorded(since: since, isNotable: isNotable)
        await parts.send("events", try Self.json(of: past.filter(try await makeFilter())))
        let request = Warren_V1_StreamEventsRequest.with {
          $0.follow = true
          $0.notable = isNotable
          $0.since = (past.last.map { Timestamp(wire: $0.at) + .nanoseconds(1) } ?? since).wire
        }
        try await client.stream { stub in
          try await stub.streamEvents(request) { response in
            let isShown = try await makeFilter()
            for try await event in response.messages where isShown(event) {
              await parts.send("event", try event.json())
            }
          }
        }
      } catch { await parts.fail("events", error) }
    }
  }

  private func recorded(
    since: Timestamp, until: Timestamp? = nil, isNotable: Bool = true
  ) async throws -> [Warren_V1_Event] {
    let request = Warren_V1_StreamEventsRequest.with {
      $0.since = since.wire
      if let until { $0.until = until.wire }
      $0.notable = isNotable
    }
    return try await client.stream { stub in
      try await stub.streamEvents(request) { try await $0.messages.reduce(into: []) { $0.append($1) } }
    }
  }

  private func filter(for subject: DashboardFeed.Subject) async throws -> Filter {
    var timeline: Timeline
    switch subject {
    case .service(let name): timeline = try await client.timeline(ofService: name, stack: nil, call)
    case .stack(let name): timeline = try await client.timeline(ofService: nil, stack: name, call)
    case .node(let name): return { $0.isHeadline && ["", name].contains($0.kind == .node ? $0.id : $0.nodeID) }
    }
    return { timeline.includes($0) }
  }

  private static func json(of events: [Warren_V1_Event]) throws -> String {
    "[\(try events.suffix(mostEvents).map { try $0.json() }.joined(separator: ","))]"
  }

  private static func time(daysAgo days: Int) -> Timestamp {
    Timestamp(seconds: Int64(Date.now.timeIntervalSince1970) - 86_400 * Int64(days))
  }
}
