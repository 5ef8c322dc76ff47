package import ClusterModel
package import WarrenProto

extension UpdatePolicy {
  package init(wire: Warren_V1_UpdatePolicy) throws(WarrenError) {
    self.init()
    switch wire.parallelism {
    case .slots(let count): parallelism = .slots(Int(count))
    case .percent(let percent): parallelism = .percent(Int(percent))
    case nil: break
    }
    if wire.hasDelay { delay = Duration(wire: wire.delay) }
    if wire.order != .unspecified { order = try Order(wire: wire.order, field: "UpdatePolicy.order") }
    if wire.hasMonitor { monitor = Duration(wire: wire.monitor) }
    failureAction = try FailureAction(
      wire: wire.failureAction, default: failureAction, field: "UpdatePolicy.failure_action")
    maxFailureRatio = wire.maxFailureRatio
    strategy = try Strategy(wire.strategy, keep: wire.keep, weights: wire.canaryWeights, of: "UpdatePolicy")
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_UpdatePolicy {
    .with {
      switch parallelism {
      case .slots(let count): $0.slots = UInt32(clamping: count)
      case .percent(let percent): $0.percent = UInt32(clamping: percent)
      }
      if delay != .zero { $0.delay = delay.wire }
      if let order { $0.order = Warren_V1_UpdateOrder(order) }
      $0.monitor = monitor.wire
      $0.failureAction = Warren_V1_UpdateFailureAction(failureAction)
      $0.maxFailureRatio = maxFailureRatio
      $0.strategy = strategy.wire
      $0.canaryWeights = strategy.weights
      if let keep = strategy.keep { $0.keep = keep }
      $0.restore(unknown)
    }
  }
}
