import ClusterModel
import GRPCCore
import NIOConcurrencyHelpers
import WarrenAPI
import WarrenProto

/// Sends a browser the logs of some services.
struct LogFeed: Sendable {
  private static let tail: UInt32 = 200
  private static let mostMatches = 500

  let parts: FeedParts
  let connect: LogSubscription.Connect

  /// Sends the last lines of each task and then follows the logs. With `search`, sends only the matching lines.
  func follow(search: String?, of services: () async throws -> [String]) async {
    do {
      let services = try await services()
      await withDiscardingTaskGroup { group in
        for service in services {
          group.addTask {
            if let search { await sendMatches(for: search, in: service) } else { await follow(service) }
          }
        }
      }
      if search == nil { return }
      await parts.send("searched", "true")
      // Keep the feed open. If it ended, the browser would reconnect and repeat the search.
      while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    } catch { await parts.fail("logs", error) }
  }

  private func follow(_ service: String) async {
    let request = Warren_V1_ServiceLogsRequest.with {
      $0.service = service
      $0.follow = true
      $0.tail = Self.tail
    }
    await read(request) { await parts.send("log", try $0.json()) }
  }

  /// Sends the last lines of the service's whole log that contain the text, ignoring case.
  private func sendMatches(for search: String, in service: String) async {
    let wanted = search.lowercased()
    let matches = NIOLockedValueBox<ArraySlice<Warren_V1_LogEntry>>([])
    await read(.with { $0.service = service }) { entry in
      guard String(decoding: entry.line, as: UTF8.self).lowercased().contains(wanted) else { return }
      matches.withLockedValue {
        $0.append(entry)
        if $0.count > Self.mostMatches { $0.removeFirst() }
      }
    }
    for entry in matches.withLockedValue({ $0 }) {
      if let json = try? entry.json() { await parts.send("log", json) }
    }
  }

  private func read(
    _ request: Warren_V1_ServiceLogsRequest, onEntry: @escaping @Sendable (Warren_V1_LogEntry) async throws -> Void
  ) async {
    let subscription = LogSubscription(onEntry: onEntry) { await parts.fail("logs", WarrenError(.unavailable, $0)) }
    do { try await subscription.run(request, .defaults, connect: connect) } catch { await parts.fail("logs", error) }
  }
}
