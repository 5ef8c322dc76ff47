import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// Stops, starts, restarts or kills the containers of services.
struct ServiceControlCall {
  let client: WarrenClient
  let options: GlobalOptions
  /// Until the containers have stopped, or until they are up as after a deploy.
  var waits = true
  /// Waits only until the containers have started, healthy or not.
  var untilStarted = false

  /// - Parameter grace: in place of each service's stop timeout.
  @discardableResult
  func run(
    _ action: Warren_V1_ControlServicesRequest.Action, on names: [String], grace: Duration? = nil
  ) async throws -> [Warren_V1_Service] {
    let request = Warren_V1_ControlServicesRequest.with {
      $0.services = names
      $0.action = action
      if let grace { $0.grace = grace.wire }
      $0.requestID = newRequestID()
    }
    let services = try await client.call(needing: .commands) {
      try await $0.controlServices(request, options: options.callOptions)
    }.services
    var verdict = VerdictWait(for: services, client, options)
    verdict.request.untilStarted = untilStarted
    if waits { try await verdict.wait() }
    return services
  }

  /// As in Docker, SIGKILL leaves the services stopped, and any other signal is only sent.
  func kill(_ names: [String], signal: String) async throws {
    if ["KILL", "SIGKILL", "9"].contains(signal.uppercased()) {
      try await run(.kill, on: names)
    } else {
      try await TaskSignal.send(signal, to: names, client: client, options: options)
    }
  }
}

extension Warren_V1_Service {
  var stoppedNote: String { "\(spec.name) is stopped; 'warren service start \(spec.name)' starts it" }
}
