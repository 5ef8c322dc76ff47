import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// Shows how a committed deploy or rollback goes. The managers finish it whether or not this is watching.
struct DeployReport {
  let client: WarrenClient
  let options: GlobalOptions
  let waits: Bool
  let isText: Bool
  /// The command that undoes it, if there is one.
  var wayBack: String?
  /// Waits for rollouts, and otherwise only until the containers have started.
  var untilStarted = false

  static func printChanges(_ changes: [String]) {
    for change in changes { Terminal.line(TextTable.singleLine("✓ \(change.capitalizedFirst)")) }
  }

  /// A service whose tasks are replaced gets its line when that is over.
  func printServices(_ results: [ApplyResult]) {
    guard isText else { return }
    for result in results where !waits || result.isThere || !result.isRolling {
      Terminal.line(result.line(isOver: waits))
    }
    for line in results.flatMap(\.service.assignedPortLines) { Terminal.line(line) }
  }

  /// Waits for the services, for those of other stacks that it rolls, and for the prune.
  /// - Parameter operation: the id of the prune; empty when there is none.
  func finish(_ results: [ApplyResult], findings: [Finding], operation: String) async throws {
    var isAtRest = false
    if waits {
      let jobs = Set(results.flatMap(\.service.spec.startsAfterCompletion))
      var pending = results.filter { !$0.isThere || jobs.contains($0.service.spec.name) }
      if untilStarted { pending.removeAll { !$0.isRolling } }
      for finding in findings where finding.kind == .updated && finding.object.kind == .service {
        let name = finding.object.name
        pending.removeAll { $0.service.spec.name == name }
        let service = try await client.service(name, options.callOptions)
        if service.hasRollout { pending.append(ApplyResult(rolling: service)) }
      }
      let wait = ApplyWait(client: client, timeout: options.convergenceTimeout, jobs: jobs, wayBack: wayBack)
      let progress = { @Sendable [pending, isText] in
        try await wait.wait(for: pending) { result in
          if isText, result.isRolling { Terminal.line(result.line(isOver: true)) }
        }
      }
      let ofStack = results.map(\.service).filter { $0.spec.labels[ServiceSpec.stackLabel] != nil }
      if ofStack.isEmpty {
        try await progress()
      } else {
        let verdict = VerdictWait(
          client: client, options: options, services: ofStack, wayBack: wayBack, untilStarted: untilStarted)
        try await verdict.wait(showing: progress)
      }
      let changed = results.filter { !$0.wasNothing }.map(\.service)
      try await client.reportAnonymousVolumes(of: changed, after: findings, options.callOptions)
      await client.noteHTTPS(of: results.map(\.service), after: findings, options.callOptions)
      if !operation.isEmpty { isAtRest = try await haveEndedRollouts(results) }
    }
    if isAtRest {
      let started = try await client.operation(operation, options.callOptions)
      let prune = try await OperationWait(client: client, timeout: options.convergenceTimeout).wait(for: started)
      prune.printCleanup(isText: isText)
      try prune.requireSuccess()
    }
    for finding in findings where finding.kind == .kept || finding.kind == .pruned && !isAtRest { finding.printNote() }
  }

  /// The prune waits for a rollout that is staged or keeps old tasks aside, which may take days.
  private func haveEndedRollouts(_ results: [ApplyResult]) async throws -> Bool {
    let ids = Set(results.map(\.service.id))
    return try await client.allServices(options.callOptions).allSatisfy {
      !ids.contains($0.id) || !$0.hasRollout || $0.rollout.state == .completed
    }
  }
}

extension Warren_V1_Service {
  var assignedPortLines: [String] {
    spec.task.ports.filter(\.assigned).map {
      "  Port \($0.containerPort) of \(spec.name) is published as \($0.hostPort)"
    }
  }
}
