import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration
import WarrenAPI
package import WarrenProto

/// The progress of one service in a deploy. It is for display only, and does not affect the deploy's result.
package struct DeployProgress {
  /// Keeps the answer small for a service with hundreds of replicas.
  private static let mostLines = 10

  package private(set) var wire = Warren_V1_DeployProgress()

  /// - Parameter showsLogs: whether to include the last lines of a task's log when the task has a problem.
  /// - Parameter reportsStartFailures: whether the verdict itself will say why a container cannot start.
  init(
    of service: ClusterService, _ outcome: RolloutOutcome?, settled: [ClusterTask], hasSucceeded: Bool,
    showsLogs: Bool, reportsStartFailures: Bool, in view: StoreView
  ) {
    let name = service.spec.name
    let wanted = view.wantedTasks(of: service)
    wire.name = name
    wire.succeeded = hasSucceeded
    wire.total = UInt32(clamping: service.spec.mode.replicas ?? Set(wanted.map(\.nodeID)).count)
    wire.done = UInt32(clamping: Set(settled.filter { outcome == nil || $0.provenAt != nil }.map(\.displayName)).count)
    let hasEnded = !settled.isEmpty && wanted.allSatisfy(\.status.state.isTerminal)
    wire.verb = outcome.map { $0.isUndone ? "rolled back" : "updated" } ?? (hasEnded ? "ended" : "running")
    if hasSucceeded {
      if outcome != nil { completeCount(of: service, wanted) }
      return
    }
    let blockers = StartGate.blockers(of: service, in: view)
    if !blockers.isEmpty { wire.steps = ["\(name): starts after \(blockers.joined(separator: ", "))"] }
    let unhealthy = blockers.compactMap(view.service(named:)).flatMap(view.wantedTasks).first {
      $0.status.health?.state == .unhealthy
    }
    if let unhealthy {
      let limit = "to give up earlier, as Compose does, use --wait-timeout, or --timeout with 'stack deploy'"
      addSetback("\(name) waits until \(unhealthy.displayName) passes its check; \(limit)", of: name, [])
    }
    if outcome?.isUndone == true, let rollout = service.rollout {
      addSetback("\(name): \(rollout.message); rolling back", of: rollout.failedTaskName, rollout.lastLines)
    }
    for task in wanted.sorted(by: { ($0.slot, $0.id) < ($1.slot, $1.id) }) {
      if wire.steps.count + wire.setbacks.count >= Self.mostLines { break }
      if let image = task.nextImage {
        wire.steps.append("\(task.displayName): runs on while its node pulls \(image.reference)")
      } else if outcome == nil || task.revision == service.revision, !task.status.isStopped {
        if task.couldNotStart, task.status.state < .running || task.status.state == .failed {
          describeStartFailure(of: task, withCause: !reportsStartFailures)
        } else {
          describe(task, lastLines: showsLogs ? task.lastLines : [])
        }
        if outcome != nil { describeMonitor(of: task, of: service) }
      }
    }
  }

  /// Shows a successful rollout as complete, unless it is a staged canary. The real count may be lower, because a job
  /// has no task between its runs, a failure may be tolerated, or scaling may have just added a slot.
  private mutating func completeCount(of service: ClusterService, _ wanted: [ClusterTask]) {
    if let rollout = service.rollout, rollout.state == .staged, !rollout.isBlueGreen { return }
    if service.spec.mode == .global {
      // A node that is down is not counted; it is updated when it returns.
      wire.total = UInt32(clamping: Set(wanted.filter { $0.revision == service.revision }.map(\.nodeID)).count)
    }
    wire.done = wire.total
  }

  private mutating func describe(_ task: ClusterTask, lastLines: [String]) {
    let name = task.displayName
    if let health = task.status.health, health.state == .unhealthy {
      addSetback("\(name) fails its health check: \(health.output)", of: name, lastLines)
    } else if [.waiting, .failed, .rejected].contains(task.status.state), !task.status.wasStoppedOnRequest {
      addSetback("\(name): \(task.status.wire.words)", of: name, lastLines)
    } else if !task.status.isUp {
      wire.steps.append("\(name): \(task.status.wire.words)")
    }
  }

  /// Has the same text for each attempt, so that a client prints it once.
  private mutating func describeStartFailure(of task: ClusterTask, withCause: Bool) {
    let name = task.displayName
    guard withCause, let exit = task.status.lastExit else { return wire.steps.append("\(name): could not start") }
    addSetback("\(name): \(exit.reason)", of: name, [])
  }

  /// Says why a rollout waits although its new task is up.
  private mutating func describeMonitor(of task: ClusterTask, of service: ClusterService) {
    let monitor = service.rolloutPolicy.monitor
    guard service.rollout?.state == .running, task.status.isUp, task.provenAt == nil, monitor > .zero else { return }
    wire.steps.append("\(task.displayName): started; checking that it stays up for \(DurationText.format(monitor))")
  }

  private mutating func addSetback(_ text: String, of task: String, _ lastLines: [String]) {
    wire.setbacks.append(DeployVerdict.Problem(name: task, message: text, lastLines: lastLines, isComplete: true).wire)
  }
}

extension DeployVerdict.Problem {
  package var wire: Warren_V1_DeployProblem {
    .with {
      $0.name = name
      $0.message = message
      $0.lastLines = lastLines
      $0.complete = isComplete
    }
  }
}
