import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Reports nodes that are down, and the faults of nodes that are up.
enum NodeConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    let down = view.nodes.filter { ($0.state == .down || $0.isExpectedBack) && !$0.leaving && !$0.isRebooting }
    var stranded: [NodeID: Set<String>] = [:]
    var unserved: Set<String> = []
    // A service that an outage leaves short has a task on that node, or one that waits for a node.
    let waiting = down.isEmpty ? [] : view.tasks(with: .pending) + down.flatMap { view.tasks(onNode: $0.id) }
    for service in Set(waiting.map(\.serviceID)).compactMap(view.service) {
      let slots = ServiceSlots(service, in: view)
      for node in slots.downNodes { stranded[node, default: []].insert(service.spec.name) }
      if slots.desired > 0, slots.ready == 0 { unserved.insert(service.spec.name) }
    }
    return down.compactMap { outage(of: $0, stranded: stranded[$0.id] ?? [], unserved: unserved, in: view) }
      + view.nodes.filter { $0.state == .ready }.flatMap { faults(of: $0, inputs) }
      + view.nodes.compactMap { slowRestart(of: $0, now: inputs.now) }
  }

  /// Warns of a daemon that is slow to restart for an upgrade or a role change, since the node still counts as ready.
  /// An upgrade that is still in progress keeps extending the restart's deadline.
  private static func slowRestart(of node: ClusterNode, now: Timestamp) -> Condition? {
    let timeLeft = node.restartTimeLeft(at: now)
    guard node.state == .ready, timeLeft > .zero, timeLeft < OrderedRestart.limit * 0.75 else { return nil }
    let isUpgrade = node.orderedRestart?.reason == .upgrade
    return node.warning(
      "restart-overdue", "has not finished its \(isUpgrade ? "upgrade" : "change of role")",
      next: "see 'journalctl -u warren' on \(node.id)" + (isUpgrade ? ", then run 'warren cluster upgrade' again" : ""))
  }

  /// - Parameters:
  ///   - stranded: the services that lack a replica because of this node.
  ///   - unserved: the services that have no ready replica on any node.
  private static func outage(of node: ClusterNode, stranded: Set<String>, unserved: Set<String>, in view: StoreView)
    -> Condition?
  {
    if node.availability == .drain, stranded.isEmpty { return nil }
    let replaced = view.tasks(onNode: node.id).filter {
      $0.run == nil && $0.desiredState == .shutdown && ($0.retiredAt ?? .epoch) >= node.stateSince
    }
    // The replacement may have gone to a node that was lost in the same outage.
    let arrived = replaced.filter { task in
      view.tasks(ofService: task.serviceID).contains {
        $0.slot == task.slot && $0.isMeantToRun && !view.isOnDownNode($0)
      }
    }
    let moved = Set(arrived.map(\.serviceName)).subtracting(stranded)
    var summary = "node \(node.id) is down"
    let down = stranded.intersection(unserved)
    let degraded = stranded.subtracting(unserved)
    if !down.isEmpty { summary += "; services down: \(down.abridgedList)" }
    if !degraded.isEmpty { summary += "; missing replicas: \(degraded.abridgedList)" }
    if !moved.isEmpty { summary += "; moved to other nodes: \(moved.abridgedList)" }
    var condition = Condition(
      "node-down", .critical, .node(node.id), since: node.stateSince, summary: summary,
      nextStep: "check its power and network, then run 'warren doctor' on \(node.id)")
    if let disk = node.stalledDisks.first {
      condition.nextStep = "its disk at \(disk.directory) had stalled; see 'dmesg' on \(node.id), and check that disk"
    }
    let blocking = view.tasks(onNode: node.id).filter {
      $0.run?.isJob == true && !$0.isStep && $0.run?.timeout == .zero && $0.isMeantToRun && !$0.status.state.isTerminal
    }
    for run in blocking.sorted(on: \.serviceName).prefix(3) {
      condition.nextStep +=
        "; job \(run.serviceName) waits for its run there: if that machine is off, "
        + "run 'warren task stop \(run.id)'"
    }
    let unconfirmed = view.tasks(onNode: node.id).filter { UnconfirmedTasks.isAwaited($0, in: view) }
    for task in unconfirmed.sorted(on: \.displayName).prefix(3) {
      condition.nextStep +=
        "; \(task.displayName) must not run twice: if that machine is off, run 'warren task stop \(task.id)'"
    }
    condition.detail = node.message
    condition.sendsDetail = true
    condition.nodes = [node.id]
    condition.services = stranded.union(moved).sorted()
    return condition
  }

  private static func faults(of node: ClusterNode, _ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    var found = [DiskCondition.find(for: node, inputs)].compactMap(\.self)
    if !node.runtimeProblem.isEmpty {
      found.append(node.warning("runtime-down", "cannot use its container runtime", detail: node.runtimeProblem))
    }
    if let problem = AddressRules.networkProblem(of: node, in: view) {
      found.append(node.warning("outside-network", "is outside the cluster network", detail: problem))
    }
    if node.reportedFaults.isFirewallClosed {
      found.append(node.warning("firewall-closed", "has a firewall that drops the packets of containers"))
    }
    if case let helpers = node.reportedFaults.failedHelpers, !helpers.isEmpty {
      let next = "see the reason with 'journalctl -u warren' on \(node.id), then run 'systemctl restart warren' there"
      found.append(
        node.warning("helper-down", "cannot start its \(helpers.joined(separator: " and its "))", next: next))
    }
    if let broken = brokenPaths(of: node, in: view) { found.append(broken) }
    for index in found.indices {
      let running = view.tasks(onNode: node.id).filter(\.isMeantToRun)
      found[index].services = Set(running.map(\.serviceName)).sorted()
    }
    return found + DiskCondition.findOthers(for: node) + dockerCopies(on: node, in: view)
      + interruptedTakeovers(on: node) + dashboardOutage(on: node, in: view) + unenforcedLimits(on: node, inputs)
  }

  /// Reports the services that run without a limit. Jobs do not count, or each run would raise the condition anew.
  private static func unenforcedLimits(on node: ClusterNode, _ inputs: ConditionInputs) -> [Condition] {
    // Time alone cannot begin this condition.
    guard inputs.suspects?.contains(.node(node.id)) != false else { return [] }
    let view = inputs.view
    let warned = view.tasks(onNode: node.id).filter { task in
      !task.status.warnings.isEmpty && task.isMeantToRun && task.run == nil && !task.status.isStopped
        && !task.status.state.isTerminal
        && view.service(task.serviceID).flatMap { Drill.stack(labelled: $0.spec.labels) } == nil
    }
    let controls = ResourceControl.allCases.filter { control in
      warned.contains { $0.status.warnings.contains(control.warning) }
    }
    if controls.isEmpty { return [] }
    let affected = warned.filter { $0.status.warnings.contains(where: controls.map(\.warning).contains) }
    let services = Set(affected.map(\.serviceName)).sorted()
    var condition = node.warning(
      "limit-not-enforced", "cannot enforce the \(controls.names) of \(services.abridgedList)",
      since: affected.map(\.meta.updatedAt).min(), next: "on \(node.id), \(controls.cure)")
    condition.services = services
    return [condition]
  }

  private static func dashboardOutage(on node: ClusterNode, in view: StoreView) -> [Condition] {
    let problem = node.reportedFaults.dashboardProblem
    guard !problem.isEmpty, node.isManager, view.cluster?.dashboard != nil else { return [] }
    let next = "choose a port that is free on every manager: warren dashboard enable --listen PORT"
    return [node.warning("dashboard-down", "does not serve the dashboard", next: next, detail: problem)]
  }

  /// Warns of services that also run in Docker. Clients may reach Docker's outdated data, and the two copies of a
  /// service may write to the same paths.
  private static func dockerCopies(on node: ClusterNode, in view: StoreView) -> [Condition] {
    let services = node.reportedFaults.dockerCopies.compactMap { view.service(named: $0)?.spec.name }
    if services.isEmpty { return [] }
    var condition = node.warning(
      "docker-copy-running", "runs \(services.abridgedList) in Docker too",
      next: "run 'warren doctor' on \(node.id), which prints the commands that stop Docker's containers")
    condition.services = services
    return [condition]
  }

  private static func interruptedTakeovers(on node: ClusterNode) -> [Condition] {
    let stacks = node.reportedFaults.unfinishedTakeovers
    guard let first = stacks.first, !node.reportedFaults.isTakeoverRunning else { return [] }
    var condition = node.warning(
      "takeover-unfinished", "has not finished taking \(stacks.abridgedList) over from Docker",
      next: "on the machine where it began, run the takeover again, or go back with: "
        + "warren takeover --undo \(first.shellWord)")
    condition.stacks = stacks
    return [condition]
  }

  private static func brokenPaths(of node: ClusterNode, in view: StoreView) -> Condition? {
    // The mesh matters only if some other node is a worker. With one worker, pure managers open no WireGuard device.
    guard view.nodes.contains(where: { $0.id != node.id && $0.isWorker }) else { return nil }
    if node.reportedFaults.isMeshDown { return node.warning("mesh-broken", "cannot use its WireGuard device") }
    // A broken link that both ends report is attributed to the node with the lower id.
    let peers = node.reportedFaults.unreachablePeers.compactMap(view.node).filter {
      $0.state == .ready && !($0.id < node.id && $0.reportedFaults.unreachablePeers.contains(node.id))
    }.map(\.id)
    if peers.isEmpty { return nil }
    var condition = node.warning(
      "mesh-broken", "cannot reach \(peers.abridgedList) over the mesh", next: "warren network peers --node \(node.id)")
    condition.nodes += peers
    return condition
  }
}

extension ClusterNode {
  var reportedFaults: NodeFaults { faults ?? NodeFaults() }

  func warning(
    _ kind: String, _ predicate: String, since: Timestamp? = nil, next: String? = nil, detail: String = ""
  ) -> Condition {
    var condition = Condition(
      kind, .warning, .node(id), since: since ?? meta.updatedAt, summary: "node \(id) \(predicate)",
      nextStep: next ?? "run 'warren doctor' on \(id)")
    condition.detail = detail
    condition.nodes = [id]
    return condition
  }
}
