package import ClusterModel
package import WarrenProto

extension Rollout {
  package init(wire: Warren_V1_Rollout) throws(WarrenError) {
    self.init(
      try Kind(wire: wire.kind, field: "Rollout.kind"), from: wire.fromRevision, to: wire.toRevision,
      at: Timestamp(wire: wire.startedAt))
    state = try State(wire: wire.state, field: "Rollout.state")
    if wire.hasEndedAt { endedAt = Timestamp(wire: wire.endedAt) }
    message = wire.message
    failures = Int(wire.failures)
    failedTasks = wire.failedTasks.map { TaskID($0) }
    lastLines = wire.lastLines
    strategy = try UpdatePolicy.Strategy(wire.strategy, keep: wire.keep, weights: wire.canaryWeights, of: "Rollout")
    promotions = Int(wire.promotions)
    if wire.hasPromotedAt { promotedAt = Timestamp(wire: wire.promotedAt) }
    isPausedByFailure = wire.pausedByFailure
    isRolledBackByFailure = wire.rolledBackByFailure
    isRebalance = wire.rebalance
    isAutomatic = wire.automatic
    patience = Duration(wire: wire.patience)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Rollout {
    .with {
      $0.kind = Warren_V1_RolloutKind(kind)
      $0.state = Warren_V1_RolloutState(state)
      $0.fromRevision = from
      $0.toRevision = to
      $0.startedAt = startedAt.wire
      if let endedAt { $0.endedAt = endedAt.wire }
      $0.message = message
      $0.failures = UInt32(clamping: failures)
      $0.failedTasks = failedTasks.map(\.rawValue)
      $0.lastLines = lastLines
      $0.strategy = strategy.wire
      $0.canaryWeights = strategy.weights
      if let keep = strategy.keep { $0.keep = keep }
      $0.promotions = UInt32(clamping: promotions)
      if let promotedAt { $0.promotedAt = promotedAt.wire }
      $0.pausedByFailure = isPausedByFailure
      $0.rolledBackByFailure = isRolledBackByFailure
      $0.rebalance = isRebalance
      $0.automatic = isAutomatic
      if patience != .zero { $0.patience = patience.wire }
      $0.restore(unknown)
    }
  }
}

extension ServiceRevision {
  package init(wire: Warren_V1_ServiceRevision) throws(WarrenError) {
    self.init(number: wire.number, task: try TaskSpec(wire: wire.task), madeAt: Timestamp(wire: wire.madeAt))
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_ServiceRevision {
    .with {
      $0.number = number
      $0.task = task.wire
      $0.madeAt = madeAt.wire
      $0.restore(unknown)
    }
  }
}
