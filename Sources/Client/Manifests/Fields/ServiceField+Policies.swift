import ClusterModel

extension ServiceField {
  static let placement: [ServiceField] = [
    choice("mode", "replicated (the default), or global for one on every node.", ["replicated": false, "global": true])
    {
      if $1 { $0.mode = .global }
    }.with { $0.traits = [.immutable] },
    value("replicas", "n", "How many replicas to run (default: 1).", parse: ReplicaCount.parse) { spec, count in
      guard spec.mode != .global else {
        throw FieldError {
          "\($0("replicas")) has no meaning with mode global, which runs one on every node; leave it out"
        }
      }
      spec.mode = .replicated(replicas: count)
    }.with { $0.shortName = "r" },
    list(
      "constraint", "expression", "Run only where this holds, for example node.labels.zone==a.",
      \.task.placement.constraints, { $0 }, identity: { $0 }),
    value(
      "platform", "os/arch", "Run only on nodes of this platform, for example linux/arm64.",
      parse: PlatformText.constraints
    ) { spec, new in
      spec.task.placement.constraints =
        spec.task.placement.constraints.filter { !$0.hasPrefix("node.platform.arch==") } + new
    },
    list(
      "placement-pref", "spread=label", "Spread the tasks evenly over a label's values: spread=node.labels.zone.",
      \.task.placement.spread,
      SpreadText.parse, identity: { $0 }, parseIdentity: SpreadText.parse),
    flag("pin", "Keep each replica on the node where it first ran, also when that is down.") { $0.task.pin = $1 },
    value(
      "max-per-node", "n", "The most tasks on one node (default: 0, no limit).", \.task.placement.maxPerNode,
      NumberText.count),
    list(
      "starts-after", "name", "Start for the first time when this service is up.", \.startsAfter, { $0 },
      identity: { $0 }
    )
    .with { $0.completion = .services },
    list(
      "starts-after-completion", "name", "Start, and update, only after this service has ended with success.", \.jobs,
      { $0 }, identity: { $0 }
    ).with { $0.completion = .services },
  ]

  static let resources: [ServiceField] = [
    value(
      "cpus", "cores", "Use at most this many cores, for example 0.5 (default: 0, no limit).", \.task.limits.nanoCPUs,
      CoreCount.parse),
    value(
      "memory", "size", "Use at most this much memory, for example 64MiB (default: 0, no limit).",
      \.task.limits.memoryBytes, ByteSize.parse
    ).with { $0.shortName = "m" },
    value("reserve-cpus", "cores", "Cores to set aside on the node.", \.task.reservations.nanoCPUs, CoreCount.parse),
    value(
      "reserve-memory", "size", "Memory to set aside on the node.", \.task.reservations.memoryBytes, ByteSize.parse),
    value(
      "pids-limit", "n", "The most processes in a container (default: 4096; -1 for no limit).", \.task.pidsLimit,
      NumberText.pidsLimit),
  ]

  static let restarts: [ServiceField] = [
    choice(
      "restart", "When to restart a container that ended: any (the default), on-failure or none.",
      ["any": RestartPolicy.Condition.any, "on-failure": .onFailure, "none": .none]
    ) {
      $0.task.restart.condition = $1
      $0.task.restart.isUnstated = false
    },
    value(
      "restart-max", "n", "Give up after this many restarts (default: 0, never).", \.task.restart.maxAttempts,
      NumberText.count),
    value(
      "restart-delay", "duration", "Wait before the first restart; doubles up to 60s (default: 1s).",
      \.task.restart.delay,
      DurationText.parse),
    value(
      "restart-window", "duration", "Forget restarts older than this, not counting restart delays (default: never).",
      \.task.restart.window,
      DurationText.parse),
  ]
}

extension ServiceSpec {
  /// The same as `startsAfterCompletion`, but the setter also adds and removes the names in `startsAfter`.
  fileprivate var jobs: [String] {
    get { startsAfterCompletion }
    set {
      startsAfter = (startsAfter.filter { newValue.contains($0) || !startsAfterCompletion.contains($0) } + newValue)
        .keepingLast { $0 }
      startsAfterCompletion = newValue
    }
  }
}
