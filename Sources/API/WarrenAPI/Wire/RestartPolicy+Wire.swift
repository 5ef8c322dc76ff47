package import ClusterModel
package import WarrenProto

extension RestartPolicy {
  package init(wire: Warren_V1_RestartPolicy) throws(WarrenError) {
    self.init()
    condition = try Condition(wire: wire.condition, default: condition, field: "RestartPolicy.condition")
    if wire.hasDelay { delay = Duration(wire: wire.delay) }
    maxAttempts = Int(wire.maxAttempts)
    isUnstated = wire.unstated
    if wire.hasWindow { window = Duration(wire: wire.window) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_RestartPolicy {
    .with {
      $0.condition = Warren_V1_RestartCondition(condition)
      $0.delay = delay.wire
      $0.unstated = isUnstated
      $0.maxAttempts = UInt32(clamping: maxAttempts)
      if window != .zero { $0.window = window.wire }
      $0.restore(unknown)
    }
  }
}
