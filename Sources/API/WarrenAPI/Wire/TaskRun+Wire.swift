import ClusterModel
import WarrenProto

extension TaskRun {
  init(wire: Warren_V1_TaskRun) {
    self.init()
    isJob = wire.job
    step = Int(wire.step)
    if wire.hasScheduledAt { scheduledAt = Timestamp(wire: wire.scheduledAt) }
    isAttached = wire.attached
    isRemovedAfterwards = wire.remove
    isOnlyContainer = wire.onlyContainer
    timeout = Duration(wire: wire.timeout)
    preferredNode = NodeID(wire: wire.preferredNodeID)
  }

  var wire: Warren_V1_TaskRun {
    .with {
      $0.job = isJob
      $0.step = UInt32(clamping: step)
      if let scheduledAt { $0.scheduledAt = scheduledAt.wire }
      $0.attached = isAttached
      $0.remove = isRemovedAfterwards
      $0.onlyContainer = isOnlyContainer
      if timeout != .zero { $0.timeout = timeout.wire }
      $0.preferredNodeID = preferredNode?.rawValue ?? ""
    }
  }
}
