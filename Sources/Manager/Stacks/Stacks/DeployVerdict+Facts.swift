package import ClusterModel
import ClusterStore
import DataRules
import Orchestration
import WarrenAPI
import WarrenProto

// What `DeployVerdict` reads from the store and from a task, and its words for a task's state.
extension StoreView {
  /// Whether a failover is about to give the services of one of these nodes another node.
  func isFailingOver(from nodes: [NodeID]) -> Bool {
    standbyGroups.contains { $0.promotion != nil && nodes.contains($0.primary) }
  }

  /// The service's task that keeps an earlier revision until its outdated node is upgraded.
  func pausedUpdate(of service: ClusterService) -> DeployVerdict.Problem? {
    let goesOn = !service.isRolling || service.rollout?.state == .running && service.rollout?.isBlueGreen != true
    guard goesOn, service.isMeantToRun else { return nil }
    for task in placedTasks(of: service) where task.isMeantToRun && task.revision != service.revision {
      guard let reason = task.nodeID.flatMap(node)?.outdatedReason else { continue }
      // On a node that is down, only a task with data waits, and a global one is skipped.
      if isOnDownNode(task), task.slot == 0 || !ties(of: task).hold(against: .loss) { continue }
      let message = "keeps its earlier version; \(reason), and the update goes on"
      return DeployVerdict.Problem(name: task.displayName, message: message, isOwnWords: true)
    }
    return nil
  }

  /// Whether something is under way that may free a port, memory or a volume for a pending task.
  var mayMakeRoom: Bool {
    if cluster?.verifiesData == true || volumes.contains(where: { $0.transfer != nil }) { return true }
    return tasks.contains { task in
      guard task.isPlaced, !task.status.state.isTerminal, task.nodeID.flatMap(node)?.state == .ready else {
        return false
      }
      if !task.isMeantToRun || task.nextImage != nil { return true }
      guard let service = service(task.serviceID), service.rollout?.state == .running else { return false }
      return task.revision == service.revision && task.provenAt == nil && task.status.health?.state != .unhealthy
    }
  }
}

extension ClusterTask {
  /// Whether the task is up and its last health check passed. One failed check is enough for false, because it can take
  /// minutes of retries until the task is marked unhealthy.
  package var isServing: Bool { status.isUp && status.health?.output.isEmpty != false }

  var logsHint: String { "see 'warren service logs \(serviceName)'" }
  var retryHint: String { "run it again with 'warren service update \(serviceName) --force'" }

  var givenUpText: String {
    // A forced update would discard the files that the container has kept.
    let retry = spec.followsCompose ? "run it again with 'warren service start \(serviceName)'" : retryHint
    return "failed and its restart policy allows no further attempt; \(status.message); \(logsHint), \(retry)"
  }

  var delayText: String {
    guard status.state == .running else {
      let explanation = status.wire.explanation
      return "is \(status.state)" + (explanation.isEmpty ? "" : ": \(explanation)")
    }
    if let health = status.health, !health.isReady { return "is not healthy yet: \(health.output)" }
    return awaitsPostStart ? "runs its post_start hooks" : "has not run for long enough yet"
  }
}

extension TaskHealth {
  /// Whether the health check's program is missing or not executable. A shell then exits with 126 or 127. The shell's
  /// message is matched too, because `curl … || exit 1` hides that status.
  var lacksProgram: Bool { output.contains(/exited with 12[67]\b|sh: .*: (command )?not found$/) }
}
