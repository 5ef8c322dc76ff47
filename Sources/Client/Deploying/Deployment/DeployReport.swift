package import ClientKit
package import ClusterModel
import CommandKit
package import WarrenAPI
package import WarrenProto

/// Reports the progress of a committed deploy or rollback. The managers finish it even if the client exits.
package struct DeployReport {
  let client: WarrenClient
  let options: ClientSettings
  let waits: Bool
  let isText: Bool
  /// The command that undoes the deploy, if there is one.
  package var wayBack: String?
  /// Whether to stop waiting once the containers have started. Rolling updates are still awaited to their end.
  package var untilStarted = false
  /// Whether the wait leaves out the monitor time of the last new tasks. The managers still watch them for that long.
  package var skipsMonitor = false
  /// Whether finished rollouts are reported on standard error when `isText` is false.
  package var notesRollouts = false

  package init(client: WarrenClient, options: ClientSettings, waits: Bool, isText: Bool) {
    self.client = client
    self.options = options
    self.waits = waits
    self.isText = isText
  }

  /// Prints what the deploy of a file has changed, and waits for its outcome.
  package mutating func finish(_ response: Warren_V1_ApplyServicesResponse, ofStack stack: String?) async throws {
    if response.previousDeploy != 0 { wayBack = stack.map { "warren stack rollback \($0)" } }
    if isText { Self.printChanges(response.changes) }
    printServices(response.results)
    try await finish(response.results, findings: .init(wire: response.findings), operation: response.operationID)
  }

  package static func printChanges(_ changes: [String]) {
    for change in changes { Terminal.safeLine("✓ \(change.capitalizedFirst)") }
  }

  /// Prints each service's result. If the command waits, a service that is rolling out is printed later, when done.
  package func printServices(_ results: [ApplyResult]) {
    guard isText else { return }
    for result in results where !waits || !result.isRolling {
      Terminal.line(result.line(isOver: waits))
    }
    for line in results.flatMap(\.service.assignedPortLines) { Terminal.line(line) }
  }

  /// Waits for all services that the deploy affects, even in other stacks, and then for the removal of pruned objects.
  /// - Parameter operation: the id of the operation that removes those objects; empty if nothing is pruned.
  package func finish(_ results: [ApplyResult], findings: [Finding], operation: String) async throws {
    var isAtRest = false
    if waits {
      try await awaitVerdict(on: results, findings: findings)
      let changed = results.filter { !$0.isUnchanged }.map(\.service)
      try await client.reportStartedTasks(of: changed, after: findings, options.callOptions)
      try await noteAddressBoundPorts(of: changed)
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

  private func awaitVerdict(on results: [ApplyResult], findings: [Finding]) async throws {
    let services = results.map(\.service)
    var all = results
    for name in findings.filter({ $0.kind == .updated && $0.object.kind == .service }).map(\.object.name)
    where !services.contains(where: { $0.spec.name == name }) {
      all.append(ApplyResult(service: try await client.service(name, options.callOptions)))
    }
    var wait = VerdictWait(for: services, rolling: all.filter(\.isRolling), client, options)
    wait.request.untilStarted = untilStarted
    wait.request.watch.skipMonitor = skipsMonitor
    wait.request.watch.wayBack = wayBack ?? ""
    wait.request.watch.lenient = services.allSatisfy { $0.stack == nil }
    var failed: [String] = []
    try await wait.wait {
      // Without the monitor time, an update can fail between its verdict and this report.
      if skipsMonitor, $0.hasFailedUpdate { return failed.append($0.service.spec.name) }
      let line = skipsMonitor ? $0.lineWithoutMonitor : $0.line(isOver: true)
      if isText { Terminal.line(line) } else if notesRollouts { Terminal.note(line) }
    }
    if let name = failed.first {
      throw WarrenError(
        .failedPrecondition, "the update of \(name) failed after its containers started; see: warren service ps \(name)"
      )
    }
    for result in all where !untilStarted { result.service.printWhyIdle() }
  }

  /// For each port that is published on a specific IP address, prints which node runs its task. Such a port is
  /// reachable only on that node.
  private func noteAddressBoundPorts(of services: [Warren_V1_Service]) async throws {
    let bound = try services.map { try ServiceSpec(wire: $0.spec) }.filter { !$0.task.addressBoundPorts.isEmpty }
    if bound.isEmpty { return }
    let nodes = try await client.clusterNodes(options.callOptions)
    guard nodes.count(where: \.isWorker) > 1 else { return }
    for spec in bound {
      let tasks = try await client.allTasks(service: spec.name, currentOnly: true, options.callOptions)
      let places = Set(tasks.map(\.nodeID)).subtracting([""]).sorted()
      if places.isEmpty { continue }
      let ports = spec.task.addressBoundPorts.map(\.hostAddress).joined(separator: ", ")
      Terminal.notes(["\(ports) of \(spec.name) is published on node \(places.joined(separator: ", "))"])
    }
  }

  /// Whether all rollouts of the deploy have completed. Pruning starts only then, which can take days if a rollout
  /// waits for manual promotion or has idle tasks.
  private func haveEndedRollouts(_ results: [ApplyResult]) async throws -> Bool {
    let services = results.map(\.service)
    let ids = Set(services.map(\.id))
    return try await client.allServices(stack: services.commonStack, options.callOptions).allSatisfy {
      !ids.contains($0.id) || !$0.hasRollout || $0.rollout.state == .completed
    }
  }
}

extension Warren_V1_ApplyServicesResponse {
  /// Prints a deploy's changes on standard error, as Compose does.
  package func printNotes() {
    for change in changes { Terminal.safeNote("✓ \(change.capitalizedFirst)") }
    for result in results {
      let name = result.service.spec.name
      Terminal.note(result.effect == .started ? "✓ Service started: \(name)" : result.line(isOver: false))
      result.service.assignedPortLines.forEach(Terminal.note)
    }
  }
}

extension Warren_V1_Service {
  /// Explains why nothing is running after a successful wait: the service is stopped, or its scheduled time has not
  /// come.
  func printWhyIdle() {
    if control.stopped {
      Terminal.note(stoppedNote)
    } else if let next = nextRunWords {
      Terminal.note("\(spec.name): \(next)")
    }
  }

  package var assignedPortLines: [String] {
    spec.task.ports.filter(\.assigned).map {
      "  Port \($0.containerPort) of \(spec.name) is published as \($0.hostPort)"
    }
  }
}
