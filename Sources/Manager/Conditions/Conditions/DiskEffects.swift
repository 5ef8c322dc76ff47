import ClusterModel
import ClusterStore
import Consensus
import Ingress
import ManagerCore
import Orchestration
import Raft

/// Lets a disk's condition stand for the conditions that its lack of space explains, so that one cause sends one alert.
enum DiskEffects {
  /// The kinds that any disk of a service can cause.
  private static let failures: Set = ["crash-loop", "unhealthy", "task-failed", "job-failed"]
  /// The kinds that only Warren's own disks can cause, since a container needs those to start.
  private static let startFailures: Set = ["cannot-start", "replicas-missing", "rollout-stalled"]
  /// The kinds of Warren's own work. They count only if their error names a lack of space.
  private static let workFailures: Set = [
    "backup-failed", "backup-overdue", "backup-check-failed", "backup-pruning-failed", "backup-drill-failed",
    "standby-pending", "standby-missing", "standby-failing", "standby-old", "loop-failing", "runtime-down",
  ]
  /// A service may fail this long before its node reports that the disk has run out of space.
  private static let reportDelay = Duration.seconds(60)

  /// Marks the explained conditions. The disk's condition names them, and takes their severity if that is higher.
  static func fold(_ conditions: [Condition], _ inputs: ConditionInputs) -> [Condition] {
    var conditions = conditions
    let disks = conditions.indices.filter { conditions[$0].kind == DiskCondition.lowKind }
    if disks.isEmpty { return conditions }
    let candidates = conditions.indices.filter { !conditions[$0].isSilenced }
    var causes: [Int: [Int]] = [:]
    for index in candidates {
      let found = disks.filter { explains(conditions[$0], conditions[index], inputs) }
      // A service that also fails on a node with room has another problem.
      let isWhole = Set(found.flatMap { conditions[$0].nodes }).isSuperset(of: conditions[index].nodes)
      if !found.isEmpty, isWhole || workFailures.contains(conditions[index].kind) { causes[index] = found }
    }
    for index in candidates where conditions[index].kind == "name-down" {
      let needed = [conditions[index].subject, .service(IngressProxy.service)]
      let outages = causes.filter { needed.contains(conditions[$0.key].subject) }
      causes[index] = outages.filter { conditions[$0.key].severity == .critical }.min { $0.key < $1.key }?.value
    }
    for index in causes.keys { conditions[index].isExplained = true }
    for disk in disks {
      let effects = causes.filter { $0.value.contains(disk) }.map { conditions[$0.key] }
      if effects.isEmpty { continue }
      let names = Set(effects.map { "\($0.subject.kind == "cluster" ? "the leader" : "\($0.subject)") (\($0.kind))" })
      conditions[disk].summary += "; as a result: \(names.abridgedList)"
      conditions[disk].services = Set(conditions[disk].services + effects.flatMap(\.services)).sorted()
      conditions[disk].stacks = Set(conditions[disk].stacks + effects.flatMap(\.stacks)).sorted()
      if effects.contains(where: { $0.severity == .critical }) { conditions[disk].severity = .critical }
    }
    return conditions
  }

  private static func explains(_ disk: Condition, _ effect: Condition, _ inputs: ConditionInputs) -> Bool {
    guard let node = disk.nodes.first.flatMap(inputs.view.node) else { return false }
    // A condition without nodes is about the leader's work.
    guard effect.nodes.isEmpty ? node.memberID == inputs.raft.leader.rawValue : effect.nodes.contains(node.id) else {
      return false
    }
    let faults = node.reportedFaults.disks.filter { $0.state != .stalled }
    let other = faults.first { !$0.isOwn && disk.id.hasSuffix("/\(DiskCondition.incident(of: $0))") }
    if workFailures.contains(effect.kind) {
      // Only an error's text is stored. Another disk is the cause if the error names a path on it.
      let named = faults.first { !$0.isOwn && effect.detail.contains(" \($0.directory)/") }
      let error = effect.detail.lowercased()
      return named == other && [" is full", "no room", "no space left"].contains { error.contains($0) }
    }
    guard !effect.nodes.isEmpty,
      let ranOutAt = (other.map { [$0] } ?? faults.filter(\.isOwn)).compactMap(\.ranOutAt).min(),
      effect.since + reportDelay >= ranOutAt
    else { return false }
    guard let other else { return failures.union(startFailures).contains(effect.kind) }
    // A container that has crashed only once or twice is reported as a missing replica.
    let isRestarting =
      effect.kind == "replicas-missing"
      && inputs.view.tasks(onNode: node.id).contains {
        $0.serviceName == effect.subject.name && $0.isMeantToRun && $0.crashes != nil && !$0.couldNotStart
      }
    return other.services.contains(effect.subject.name) && (failures.contains(effect.kind) || isRestarting)
  }
}
