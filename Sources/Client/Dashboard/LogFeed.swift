import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

/// Sends a browser the logs of some services.
struct LogFeed: Sendable {
  private static let tail: UInt32 = 200
  private static let mostMatches = 500

  let parts: FeedParts
  let connect: LogSubscription.Connect
  let call: CallOptions

  func send(_ lines: DashboardFeed.Lines, of subject: DashboardFeed.Subject) async {
    do {
      let pages = try await pages(of: subject)
      switch lines {
      case .page(let time, let count): await parts.send("page", try await pages.page(before: time, count: count).json())
      case .laterPage(let time, let count):
        await parts.send("page", try await pages.page(after: time, count: count).json())
      case .live(let time):
        await withDiscardingTaskGroup { group in
          for service in pages.services { group.addTask { await follow(service, after: time) } }
        }
      case .matches(let text):
        await parts.send("searched", try await pages.lastMatches(of: text, count: Self.mostMatches).json())
      }
    } catch { await parts.fail("logs", error) }
  }

  private func pages(of subject: DashboardFeed.Subject) async throws -> LogPages {
    let client = parts.client
    switch subject {
    case .service(let name): return LogPages(client: client, services: [name])
    case .stack(let name):
      return LogPages(client: client, services: try await client.services(ofStack: name, call).map(\.spec.name))
    case .node(let name):
      let tasks = try await client.allTasks(service: "", node: name, currentOnly: false, call)
      return LogPages(client: client, services: Set(tasks.map(\.serviceName)).sorted(), node: name)
    }
  }

  private func follow(_ service: String, after time: Timestamp?) async {
    let request = Warren_V1_ServiceLogsRequest.with {
      $0.service = service
      $0.follow = true
      if let time { $0.since = (time + .nanoseconds(1)).wire } else { $0.tail = Self.tail }
    }
    let subscription = LogSubscription { entries in
      for entry in entries { await parts.send("log", try entry.json()) }
    } onNote: {
      await parts.fail("logs", WarrenError(.unavailable, $0))
    }
    do { try await subscription.run(request, .defaults, connect: connect) } catch { await parts.fail("logs", error) }
  }
}
