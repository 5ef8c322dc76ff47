import ClusterModel
import Foundation
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Sends one browser the API's messages as JSON. A part is sent whole whenever it has changed; `failure` says that one
/// could not be read.
struct DashboardFeeds: Sendable {
  let cluster: DashboardCluster
  let send: DashboardBackend.Send

  private var call: CallOptions { cluster.call }

  func overview() async {
    await withDiscardingTaskGroup { group in
      group.addTask {
        await part("objects", watching: [], every: .seconds(5)) { client in
          async let nodes = client.allNodes(call)
          async let services = client.allServices(call)
          async let tasks = client.allTasks(service: "", currentOnly: true, call)
          return try await ObjectsEvent(nodes: nodes, services: services, tasks: tasks).json()
        }
      }
      group.addTask {
        await part("secrets", watching: [.secret, .config, .registry, .service], every: .seconds(60)) { client in
          var all: [Warren_V1_Secret] = []
          for kind in [ClusterSecret.Kind.secret, .config, .registry] { all += try await client.allSecrets(kind, call) }
          return try all.map(EncodableMessage.init).json()
        }
      }
      group.addTask {
        await part("managers", every: .seconds(1)) { client in
          try await client.call { try await $0.getClusterInfo(Warren_V1_GetClusterInfoRequest(), options: call) }.json()
        }
      }
      group.addTask {
        await part("status", watching: [], every: .seconds(2)) { try await $0.status(call).json() }
      }
      group.addTask {
        var meter = UsageMeter()
        await part("usage", every: .seconds(2)) { client in
          meter.add(try await client.usage(call).usage)
          return try UsageEvent(meter).json()
        }
      }
    }
  }

  func peers() async {
    await part("peers", every: .seconds(2)) { client in
      try await client.call(needing: .networks) { try await $0.listPeers(.init(), options: call) }.json()
    }
  }

  func volumes() async {
    // Sizes are costly to measure, while the age of a standby has to be current.
    async let standbys: Void = standbys()
    await part("volumes", watching: [.volume], every: .seconds(60)) {
      try await $0.allVolumes(sizes: true, call).json()
    }
    await standbys
  }

  func protection() async {
    async let standbys: Void = standbys()
    await part("backups", every: .seconds(5)) { try await $0.backups(call).map(EncodableMessage.init).json() }
    await standbys
  }

  private func standbys() async {
    await part("standbys", every: .seconds(2)) { client in
      var list = try await client.allVolumes(paths: true, call)
      list.volumes.removeAll { !$0.hasStandbyStatus }
      return try list.json()
    }
  }

  func service(_ name: String) async {
    await part("service", watching: [.service, .task], every: .seconds(2)) { client in
      let service = try await client.service(name, call)
      let tasks = try await client.allTasks(service: service.id, currentOnly: false, call)
      return try ServiceEvent(service, tasks: tasks).json()
    }
  }

  func history(days: Int, ofService service: String?, stack: String?) async {
    await part("history", every: .seconds(60)) { client in
      let since = Self.time(daysAgo: days)
      let timeline = try await client.timeline(ofService: service, stack: stack, call)
      let usage = try await client.usageHistory(
        since: since, points: UsageQuery.mostPoints, of: timeline.services.sorted(), .defaults)
      let marks = try await client.stream { stub in
        try await stub.streamEvents(.with { $0.since = since.wire }) { response in
          try await response.messages.filter(HistoryEvent.isMark).reduce(into: [Warren_V1_Event]()) { $0.append($1) }
        }
      }
      return try HistoryEvent(usage, marks: marks, within: timeline, since: since).json()
    }
  }

  /// Ends with the stream. The browser then connects again, and starts afresh.
  func events() async {
    do {
      let request = Warren_V1_StreamEventsRequest.with {
        $0.follow = true
        $0.since = Self.time(daysAgo: 1).wire
      }
      try await cluster.client.stream { stub in
        try await stub.streamEvents(request) { response in
          for try await event in response.messages { await send("event", try event.json()) }
        }
      }
    } catch { await fail("events", error) }
  }

  func logs(of services: () async throws -> [String]) async {
    let subscription = LogSubscription {
      await send("log", try $0.json())
    } onNote: {
      await fail("logs", WarrenError(.unavailable, $0))
    }
    do {
      let services = try await services()
      await withDiscardingTaskGroup { group in
        for service in services {
          group.addTask {
            let request = Warren_V1_ServiceLogsRequest.with { ($0.service, $0.follow, $0.tail) = (service, true, 200) }
            do {
              try await subscription.run(request, .defaults, connect: cluster.connect)
            } catch { await fail("logs", error) }
          }
        }
      }
    } catch { await fail("logs", error) }
  }

  /// Reads a part until it is cancelled: after each event of these kinds (empty means all), and at intervals for what
  /// has no event.
  private func part(
    _ name: String, watching kinds: [Warren_V1_ObjectKind]? = nil, every interval: Duration,
    _ read: (WarrenClient) async throws -> String
  ) async {
    let (wakeUps, wake) = AsyncStream.makeWakeUps()
    await withDiscardingTaskGroup { group in
      group.addTask { repeat { wake.yield() } while (try? await Task.sleep(for: interval)) != nil }
      if let kinds {
        group.addTask {
          await StaleReads.allowed { for await _ in cluster.client.changes(kinds: kinds) { wake.yield() } }
        }
      }
      var (sent, hasSent) = ("", false)
      for await _ in wakeUps {
        let start = ContinuousClock.now
        do {
          let json = try await read(cluster.client)
          if json != sent { await send(name, json) }
          (sent, hasSent) = (json, true)
        } catch let error as WarrenError where error.code == .permissionDenied {
          // Each further try would be a record in the audit log.
          await fail(name, error)
          return group.cancelAll()
        } catch {
          // For a page that is opened while the cluster has no quorum.
          if !hasSent, let json = try? await StaleReads.allowed({ try await read(cluster.client) }) {
            await send(name, json)
          }
          await fail(name, error)
          (sent, hasSent) = ("", true)
          wake.yield()
        }
        // A busy cluster is read at most half of the time.
        try? await Task.sleep(for: sent.isEmpty ? .seconds(1) : max(.milliseconds(200), min(.seconds(2), .now - start)))
      }
    }
  }

  private static func time(daysAgo days: Int) -> Timestamp {
    Timestamp(seconds: Int64(Date.now.timeIntervalSince1970) - 86_400 * Int64(days))
  }

  private func fail(_ part: String, _ error: any Error) async {
    let failure = FailureEvent(part: part, message: WarrenError.message(of: error))
    if let json = try? failure.json() { await send("failure", json) }
  }
}
