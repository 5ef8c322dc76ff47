/// How a service's tasks are replaced when their template changes. A replica counts as updated once its new task has
/// run for the duration `monitor` and is ready.
package struct UpdatePolicy: Hashable, Sendable {
  package enum Order: UInt8, Sendable {
    /// The old task stops only after the new task has run for `monitor` and is ready, so the two tasks overlap.
    case startFirst = 1
    /// The new task is created once the old one has stopped.
    case stopFirst
  }

  package enum FailureAction: UInt8, Sendable { case pause = 1, rollback, proceed }

  package enum Parallelism: Hashable, Sendable {
    /// A number of slots. 0 means all slots.
    case slots(Int)
    /// A percentage of all slots, rounded down, but at least one slot.
    case percent(Int)
  }

  /// How the tasks of the new revision take over.
  package enum Strategy: Hashable, Sendable {
    /// Replaces the tasks slot by slot.
    case rolling
    /// Starts all new tasks beside the old ones, and gives them the traffic when the rollout is promoted. The old tasks
    /// then stay idle for `keep`.
    case blueGreen(keep: Duration)
    /// Updates the replicas in stages. Each weight is the percentage of replicas that is updated before the rollout
    /// waits to be promoted. The promotion after the last weight updates all remaining replicas.
    case canary(weights: [Int])
  }

  package var strategy = Strategy.rolling
  /// How many slots are replaced at the same time.
  package var parallelism = Parallelism.slots(1)
  /// The pause between the end of one replacement and the start of the next.
  package var delay: Duration = .zero
  /// Nil means start-first where that is possible: see `ServiceSpec.order(of:)`.
  package var order: Order?
  /// How long a new task must run before its update counts as successful. A task that exits earlier, or cannot be
  /// started, counts as a failure.
  package var monitor: Duration = .seconds(5)
  package var failureAction = FailureAction.pause
  /// The fraction of the slots that may fail before `failureAction` applies, from 0 (none) to 1 (all).
  package var maxFailureRatio = 0.0
  package var unknown = UnknownFields()

  package init() {}

  /// - Parameter total: the number of slots of the service.
  package func slotsAtOnce(of total: Int) -> Int {
    switch parallelism {
    case .slots(0): total
    case .slots(let count): count
    case .percent(let percent): max(1, total * percent / 100)
    }
  }
}

extension ServiceSpec {
  /// The order in which a slot's old and new task run. If the policy sets no order but the spec forces stop-first,
  /// `reason` says why.
  /// - Parameters:
  ///   - old: the templates of the tasks that are replaced, if known.
  ///   - anonymousVolume: a path at which those tasks have an anonymous volume.
  ///   - isScript: the service's `isScript`.
  package func order(
    of policy: UpdatePolicy, replacing old: [TaskSpec] = [], anonymousVolume: String? = nil, isScript: Bool = false
  ) -> (order: UpdatePolicy.Order, reason: String?) {
    if let order = policy.order { return (order, nil) }
    if ([task] + old).contains(where: { $0.network == .host && !$0.ports.isEmpty }) {
      return (.stopFirst, "with the host's network two tasks cannot have the same port")
    }
    if task.placement.maxPerNode > 0 { return (.stopFirst, "the number of tasks on a node is limited") }
    if let mount = task.container.mounts.first(where: { $0.isShared }) {
      return (.stopFirst, "two tasks of a slot would write to \(mount.target) at once")
    }
    // Blue-green always overlaps old and new tasks, so skip the remaining checks that could force stop-first.
    if case .blueGreen = policy.strategy { return (.startFirst, nil) }
    if let anonymousVolume { return (.stopFirst, "two tasks of a slot would write to \(anonymousVolume) at once") }
    if isScript, mode.replicas == 1 { return (.stopFirst, "a container that serves nothing should not run twice") }
    if mode == .global, task.reservations != Resources() {
      return (.stopFirst, "a node may have no room for two tasks")
    }
    return (.startFirst, nil)
  }
}

extension Mount {
  /// Whether two containers with this mount on one node would write to the same files.
  fileprivate var isShared: Bool { kind != .tmpfs && !readOnly }
}
