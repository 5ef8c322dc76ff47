import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct NodeDrain: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drain", abstract: "Move a node's tasks to other nodes, and place no new ones there.",
    discussion: example(
      "warren node drain edge-3", "warren node drain edge-3 --dry-run", "warren node drain edge-3 --deadline 1m",
      note: "It refuses if a service would stop or keep its data there, so the node can be turned off afterwards. "
        + "Where possible a task runs until its replacement does. 'warren node activate' ends the drain. "
        + "The managers finish it without this command; run it again to follow. "
        + "Ctrl-C cancels it only while volumes move."))

  @Argument(help: "Id of the node.", completion: .nodeNames) var id: String
  @Option(durationHelp: "Stop the remaining tasks after this time, replaced or not; 0 for at once (default: 5m).")
  var deadline: Duration?
  @Flag(help: "First move its volumes to other nodes.") var moveVolumes = false
  @Flag(help: "Drain even if a service stops, or stays and keeps running beside its data.") var force = false
  @Flag(help: "Only show what would move, stay or stop.") var dryRun = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var format: OutputOptions

  private var grace: Duration { deadline ?? .seconds(300) }

  func run() async throws {
    try await options.withClient { client in
      if dryRun { return try await preview(client) }
      if force {
        await warnOfStops(client)
      } else {
        try await client.requireSafeDrain(of: id, movesVolumes: moveVolumes, options.callOptions)
      }
      let tasks = try await client.allTasks(service: "", node: id, currentOnly: true, options.callOptions)
      let serviceWait = moveVolumes ? waiting.serviceWait(client, options.settings) : nil
      var findings: [Finding] = []
      if moveVolumes {
        guard let moved = try await drainWithVolumes(client) else {
          let node = try await client.node(id, options.callOptions)
          return try format.print(node, id: node.id, text: "Drain of \(node.id) has begun; its volumes move first\n")
        }
        findings = moved
      }
      let node = moveVolumes ? try await client.node(id, options.callOptions) : try await setDraining(client)
      let movedVolumes = findings.filter { $0.kind == .moved }.map(\.object.name)
      if !movedVolumes.isEmpty { try await serviceWait?.forUsers(ofVolumes: movedVolumes) }
      let isDrained = waiting.detach ? false : try await wait(for: node, client)
      let reasons = Dictionary(findings.filter { $0.kind == .kept }.map { ($0.object.name, $0.text) }) { $1 }
      try await sayWhatStays(on: node.id, reasons, client)
      if !waiting.detach { try await confirm(drainOf: node.id, services: Set(tasks.map(\.serviceName)), client) }
      if let warning = try await client.clusterNodes(options.callOptions).quorumWarning(forRebootOf: NodeID(node.id)) {
        Terminal.warn(warning)
      }
      let text = isDrained ? "✓ Node drained: \(node.id)\n" : "✓ Node is draining: \(node.id)\n"
      try format.print(node, id: node.id, text: text)
    }
  }

  private func preview(_ client: WarrenClient) async throws {
    let loss = try await client.loss(of: id, isDrain: true, movesVolumes: moveVolumes, options.callOptions)
    try format.print(loss, id: loss.nodeID, text: LossText.render(loss, event: "is drained", inFull: false))
    if !force, !loss.drainObstacles.isEmpty { Terminal.note("note: without --force, this drain is refused") }
  }

  /// A forced drain goes on without a forecast, which a node that is down does not give.
  private func warnOfStops(_ client: WarrenClient) async {
    let loss = try? await client.loss(
      of: id, isDrain: true, movesVolumes: moveVolumes, onlyHarm: true, options.callOptions)
    for effect in loss?.effects ?? [] where effect.outcome == .stops && effect.kind != "host" {
      Terminal.safeNote("warning: the drain will stop \(effect.name): \(effect.reason)")
    }
  }

  /// Fails if the drain has not gone as forecast, as when a move failed.
  /// - Parameter services: those that had a task on the node.
  private func confirm(drainOf node: String, services: Set<String>, _ client: WarrenClient) async throws {
    let stopped = try await client.status(options.callOptions).drainedServices.filter(services.contains)
    var problems = stopped.isEmpty ? [] : ["the drain has stopped \(stopped.abridgedList)"]
    if !force { problems += try await client.drainObstacles(of: node, movesVolumes: false, options.callOptions) }
    if problems.isEmpty { return }
    let text = "\(problems.joined(separator: "; ")); to undo it: warren node activate \(node)"
    guard force else { throw WarrenError(.failedPrecondition, "node \(node) is draining, but still needed; \(text)") }
    Terminal.warn(text)
  }

  /// Drains the node and moves its volumes. Returns a report of which volumes moved, or nil with `--detach`.
  private func drainWithVolumes(_ client: WarrenClient) async throws -> [Finding]? {
    let start = { try await client.startDrain(ofNode: id, grace: grace, options.callOptions) }
    if waiting.detach {
      _ = try await start()
      return nil
    }
    let operation = try await OperationWait(client: client, timeout: options.settings.timeout).run(start)
    printMoves(operation.findings)
    try operation.requireSuccess()
    return operation.findings
  }

  private func printMoves(_ findings: [Finding]) {
    for finding in findings {
      if finding.kind == .moved, let node = finding.node {
        Terminal.write("✓ Volume moved to \(node): \(finding.object.name)\n", to: format.isText ? .output : .error)
      } else if finding.kind != .kept {
        finding.printNote()
      }
    }
  }

  private func setDraining(_ client: WarrenClient) async throws -> Warren_V1_Node {
    let request = Warren_V1_UpdateNodeRequest.with {
      $0.id = id
      $0.availability = .drain
      $0.drainGrace = grace.wire
    }
    return try await client.call { try await $0.updateNode(request, options: options.callOptions) }.node
  }

  /// - Returns: false if the node is down, and has tasks that no other node has taken.
  private func wait(for node: Warren_V1_Node, _ client: WarrenClient) async throws -> Bool {
    let tasks = try await client.allTasks(service: "", node: node.id, currentOnly: false, options.callOptions)
    let timeout = node.state == .down ? .seconds(10) : options.settings.timeout ?? Self.patience(grace, tasks)
    let stopped = WarrenError(.cancelled, "stopped waiting; \(node.id) is still draining; see: warren task list")
    do {
      try await untilInterrupted(with: stopped) { try await client.showDrain(of: node.id, timeout: timeout) }
      return true
    } catch let error as WarrenError where error.code == .deadlineExceeded && node.state == .down {
      Terminal.note(
        "note: node \(node.id) is down; its other tasks move when a node can take them, or end at the deadline")
      return false
    }
  }

  private func sayWhatStays(on node: String, _ reasons: [String: String], _ client: WarrenClient) async throws {
    let tasks = try await client.allTasks(service: "", node: node, currentOnly: true, options.callOptions)
    for task in tasks where task.isPinned && !task.status.state.isTerminal {
      Terminal.note("note: \(task.displayName) stays and keeps running, because \(task.pinnedData) is on \(node)")
    }
    for volume in try await client.allVolumes(options.callOptions).volumes
    where volume.nodeID == node && !volume.hasShared {
      Terminal.safeNote("note: " + (reasons[volume.name] ?? "volume \(volume.name) stays; --move-volumes moves it"))
    }
  }

  /// How long to wait for a drain: its deadline, plus the longest stop grace period of the tasks, plus a margin for
  /// slow managers and workers.
  static func patience(_ grace: Duration, _ tasks: [Warren_V1_Task]) -> Duration {
    grace + (tasks.map { Duration(wire: $0.spec.container.stopGrace) }.max() ?? .zero) + .seconds(300)
  }
}

extension [ClusterNode] {
  /// Returns a warning if the managers would lose their quorum while this node is off. A reboot often follows a drain.
  func quorumWarning(forRebootOf id: NodeID) -> String? {
    if keepsQuorum(without: id) { return nil }
    let absent = filter { $0.holdsLog && $0.id != id && ($0.state != .ready || $0.isRebooting) }.map(\.id.rawValue)
      .sorted()
    let names = absent.joined(separator: ", ")
    let advice = absent.isEmpty ? "three managers would avoid that" : "bring back \(names) first"
    return "while \(id) is off, the managers have no quorum: containers keep running, but nothing can be changed or "
      + "replaced; \(advice)"
  }
}
