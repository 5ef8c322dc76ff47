import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

/// Follows an action's work to its end, as the equivalent command does.
struct ActionWork: Sendable {
  let client: WarrenClient
  let call: CallOptions
  let progress: @Sendable (String) -> Void

  private static let pause = Duration.milliseconds(500)

  func outcome(of work: ActionReceipt.Work) async throws -> OutcomeEvent {
    switch work {
    case .convergence(let services): try await converge(services)
    case .operation(let operation): try await finish(operation)
    case .backup(let stack): try await backUp(stack)
    case .updates(let servicesByStack): try await update(servicesByStack)
    case .drain(let node, let services): try await drain(node, of: services)
    }
  }

  private func converge(_ services: [Warren_V1_Service]) async throws -> OutcomeEvent {
    var request = Warren_V1_CheckDeployRequest()
    request.serviceIds = services.map(\.id)
    for service in services where service.rollout.state == .running {
      request.watch.rollouts[service.id] = service.rollout
    }
    while true {
      let verdict = try await client.call { [request] in try await $0.checkDeploy(request, options: call) }
      if let failure = verdict.failures.first {
        return OutcomeEvent(text: ([failure.text] + failure.lastLines).joined(separator: "\n"), succeeded: false)
      }
      guard let waiting = verdict.waiting.first else {
        return OutcomeEvent(text: verdict.notes.joined(separator: "\n"), succeeded: true)
      }
      progress(waiting.text)
      if !request.hasSince { request.since = verdict.checkedAt }
      try await Task.sleep(for: Self.pause)
    }
  }

  private func drain(_ node: String, of services: [Warren_V1_Service]) async throws -> OutcomeEvent {
    var outcome = try await converge(services)
    let tasks = try await client.allTasks(service: "", node: node, currentOnly: true, call)
    let staying = tasks.filter { $0.isPinned && !$0.status.state.isTerminal }.map(\.displayName)
    let data = try await client.allVolumes(paths: true, call).volumes.filter { $0.nodeID == node && !$0.hasShared }
    let stopped = try await client.status(call).drainedServices
    let left = [("Tasks still on \(node)", staying), ("Data still on \(node)", data.map(\.name)), ("Stopped", stopped)]
    let lines = left.filter { !$0.1.isEmpty }.map { "\($0): \($1.abridgedList)." }
    outcome.text = ([outcome.text] + lines).filter { !$0.isEmpty }.joined(separator: "\n")
    return outcome
  }

  private func finish(_ started: Warren_V1_Operation) async throws -> OutcomeEvent {
    var operation = started
    while [.running, .cancelling].contains(operation.state) {
      progress("\(operation.subject): \(operation.progress.isEmpty ? "under way" : operation.progress)")
      try await Task.sleep(for: Self.pause)
      operation = try await client.operation(started.id, call)
    }
    guard operation.state == .succeeded else {
      return OutcomeEvent(text: operation.error.isEmpty ? "it was cancelled" : operation.error, succeeded: false)
    }
    guard operation.kind == .updateStack else {
      return try await converge(
        try await client.services(ofStack: operation.restore.name, call).filter { !$0.deleting })
    }
    let names = operation.update.changes.map(\.service)
    let text = names.isEmpty ? "No new image was found; nothing was changed." : "Updated \(names.abridgedList)."
    return OutcomeEvent(text: text, succeeded: true)
  }

  /// One at a time, because a rehearsal runs a second copy of its stack.
  private func update(_ servicesByStack: [String: [String]]) async throws -> OutcomeEvent {
    var lines: [String] = []
    var hasFailed = false
    for (stack, services) in servicesByStack.sorted(on: \.key) {
      let request = Warren_V1_StartUpdateRequest.with {
        $0.stack = stack
        $0.services = services
      }
      var outcome: OutcomeEvent
      do { outcome = try await finish(try await client.startUpdate(request, call)) } catch {
        outcome = OutcomeEvent(text: WarrenError.message(of: error), succeeded: false)
      }
      lines.append("\(stack): \(outcome.text)")
      hasFailed = hasFailed || outcome.succeeded == false
    }
    return OutcomeEvent(text: lines.joined(separator: "\n"), succeeded: !hasFailed)
  }

  private func backUp(_ stack: String) async throws -> OutcomeEvent {
    try await client.stream { stub in
      try await stub.runBackup(.with { $0.stack = stack }) { response in
        var event = BackupEvent()
        for try await step in response.messages {
          event.add(step)
          progress(event.outcome.text)
        }
        event.finish()
        return event.outcome
      }
    }
  }
}
