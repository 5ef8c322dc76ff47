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
    case .updates(let stacks, let problems): try await update(stacks, after: problems)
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
  private func update(_ stacks: [String], after problems: [String]) async throws -> OutcomeEvent {
    var lines = problems
    var hasFailed = !problems.isEmpty
    for stack in stacks {
      var outcome: OutcomeEvent
      do { outcome = try await finish(try await client.startUpdate(.with { $0.stack = stack }, call)) } catch {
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
