package import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
package import WarrenAPI
package import WarrenProto

/// Stops, starts, restarts or kills the containers of services.
package struct ServiceControlCall {
  let client: WarrenClient
  let options: ClientSettings
  /// Whether `run` waits for the action to take effect: until the containers have stopped, or are ready.
  var waits = true
  /// Whether the wait ends once the containers have started, healthy or not.
  var untilStarted = false
  /// Whether SIGINT and SIGTERM end the wait. Set this to false if the caller handles them.
  package var endsOnSignal = true

  package init(client: WarrenClient, options: ClientSettings, waits: Bool = true, untilStarted: Bool = false) {
    self.client = client
    self.options = options
    self.waits = waits
    self.untilStarted = untilStarted
  }

  /// - Parameters:
  ///   - grace: overrides each service's stop timeout.
  ///   - signal: overrides each container's stop signal.
  @discardableResult
  package func run(
    _ action: Warren_V1_ControlServicesRequest.Action, on names: [String], grace: Duration? = nil, signal: String = ""
  ) async throws -> [Warren_V1_Service] {
    let services = try await client.control(action, services: names, grace: grace, signal: signal, options.callOptions)
    var verdict = VerdictWait(for: services, client, options)
    verdict.request.untilStarted = untilStarted
    verdict.endsOnSignal = endsOnSignal
    if waits { try await verdict.wait() }
    return services
  }

  /// Signals the services' containers. As in Docker, only SIGKILL also marks the services as stopped.
  package func kill(_ names: [String], signal: String) async throws {
    if Self.isKill(signal) {
      try await run(.kill, on: names)
    } else {
      try await send(signal, to: names)
    }
  }

  package static func isKill(_ signal: String) -> Bool { ["KILL", "SIGKILL", "9"].contains(signal.uppercased()) }

  package func send(_ signal: String, toTask id: String) async throws {
    let request = Warren_V1_SignalTaskRequest.with {
      $0.task = id
      $0.signal = signal
    }
    // The call is not retried, because a process may react differently to a second signal.
    _ = try await client.stream { try await $0.signalTask(request, options: options.callOptions) }
  }

  /// Signals the first process of each running task. If one task is unreachable, the others still get the signal.
  private func send(_ signal: String, to services: [String]) async throws {
    let tasks = try await TaskChoice.running(of: services, client: client, options: options)
    if tasks.isEmpty { return Terminal.note("No task is running; no signal was sent") }
    var failure: WarrenError?
    for task in tasks {
      do {
        try await send(signal, toTask: task.id)
        Terminal.note("✓ Signal \(signal) sent: \(task.displayName)")
      } catch let error as WarrenError { failure = failure ?? error }
    }
    if let failure { throw failure }
  }
}

extension Warren_V1_Service {
  var stoppedNote: String { "\(spec.name) is stopped; 'warren service start \(spec.name)' starts it" }
}
