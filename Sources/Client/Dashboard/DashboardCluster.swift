import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenAPI
import WarrenProto

/// Implements the dashboard's backend with the same API calls that the command line makes.
package struct DashboardCluster: DashboardBackend {
  let call: CallOptions
  let connect: LogSubscription.Connect
  /// Opens a separate connection for each log stream. Over SSH, all streams share one connection instead.
  let connectForLogs: LogSubscription.Connect

  package init(
    call: CallOptions, connect: @escaping LogSubscription.Connect, connectForLogs: @escaping LogSubscription.Connect
  ) {
    self.call = call
    self.connect = connect
    self.connectForLogs = connectForLogs
  }

  package func follow(_ feed: DashboardFeed, as caller: DashboardCaller, send: @escaping Send) async {
    try? await connect { client in
      await DashboardFeeds(cluster: self, parts: FeedParts(client: client, caller: caller, send: send)).follow(feed)
    }
  }

  package func perform(_ action: DashboardAction, on target: String, value: UInt32) async throws -> [String] {
    var findings: [Warren_V1_Finding] = []
    try await connect { findings = try await perform(action, on: target, value: value, with: $0) }
    return try findings.map(Finding.init(wire:)).filter { !$0.isChange }.map(\.text)
  }

  package func backUp(stack: String, send: @escaping Send) async {
    let (events, report) = AsyncStream.makeStream(of: BackupEvent.self, bufferingPolicy: .bufferingNewest(1))
    // Use an unstructured task, so that closing the page does not cancel the RPC, which would abort the backup.
    Task {
      var event = BackupEvent()
      do {
        try await connect { client in
          event = try await client.stream { stub in
            try await stub.runBackup(.with { $0.stack = stack }) { response in
              var event = BackupEvent()
              for try await progress in response.messages {
                event.add(progress)
                report.yield(event)
              }
              return event
            }
          }
        }
        event.finish()
      } catch { event.fail(WarrenError.message(of: error)) }
      report.yield(event)
      report.finish()
    }
    for await event in events {
      if let json = try? event.json() { await send("backup", json) }
    }
  }

  private func perform(
    _ action: DashboardAction, on target: String, value: UInt32, with client: WarrenClient
  ) async throws -> [Warren_V1_Finding] {
    switch action {
    case .scale: _ = try await client.scaleService(target, to: value)
    case .restart: try await replaceTasks(of: target, with: client)
    case .restartContainers: _ = try await client.control(.restart, services: [target], call)
    case .start: _ = try await client.control(.start, services: [target], call)
    case .stop: _ = try await client.control(.stop, services: [target], call)
    case .promote: _ = try await client.changeRollout(target, .promote(true), call)
    case .rollBack: return try await client.changeRollout(target, .rollBackTo(UInt64(value)), call).findings
    case .startStack: try await control(.start, stack: target, with: client)
    case .stopStack: try await control(.stop, stack: target, with: client)
    case .restartStack: try await control(.restart, stack: target, with: client)
    case .updateStack: _ = try await client.startUpdate(.with { $0.stack = target }, call)
    case .rollBackStack: return try await client.rollBackStack(target, from: UInt64(value), to: nil, call).findings
    case .backUpStack: throw WarrenError(.internalError, "a backup needs a stream; this is a bug in warren; report it")
    case .silence:
      let request = Warren_V1_SilenceAlertsRequest.with {
        $0.target = target
        $0.duration = Duration.seconds(3600 * Int64(value)).wire
      }
      _ = try await client.call(needing: .safeguards) { try await $0.silenceAlerts(request, options: call) }
    case .drain, .activate:
      let request = Warren_V1_UpdateNodeRequest.with {
        $0.id = target
        $0.availability = action == .drain ? .drain : .active
      }
      _ = try await client.call { try await $0.updateNode(request, options: call) }
    }
    return []
  }

  private func replaceTasks(of name: String, with client: WarrenClient) async throws {
    let service = try await client.service(name, call)
    let request = Warren_V1_UpdateServiceRequest.with {
      $0.id = service.id
      $0.version = service.meta.version
      $0.spec = service.spec
      $0.force = true
      $0.requestID = newRequestID()
    }
    _ = try await client.call { try await $0.updateService(request, options: call) }
  }

  /// Stops, starts or restarts a stack's services. It skips services that were never started, such as those created by
  /// `compose run`, unless the stack has no other services. A restart also skips active scheduled jobs, because it
  /// would abort a job's current run and not repeat that run.
  private func control(
    _ action: Warren_V1_ControlServicesRequest.Action, stack: String, with client: WarrenClient
  ) async throws {
    var services = try await client.services(ofStack: stack, call).filter { !$0.deleting }
    if !services.allSatisfy(\.wasNeverStarted) { services.removeAll(where: \.wasNeverStarted) }
    if action == .restart { services.removeAll { $0.spec.hasSchedule && !$0.control.stopped } }
    if services.isEmpty { throw WarrenError(.failedPrecondition, "stack \(stack) has no service to \(action)") }
    _ = try await client.control(action, services: services.map(\.spec.name), call)
  }
}
