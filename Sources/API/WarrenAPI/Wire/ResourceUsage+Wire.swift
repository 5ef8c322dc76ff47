package import ClusterModel
package import WarrenProto

extension ResourceUsage {
  package init(wire: Warren_V1_Usage) {
    self.init()
    if !wire.taskID.isEmpty {
      owner = Owner(
        task: TaskID(wire.taskID), container: wire.containerID, service: wire.service, stack: wire.stack,
        slot: Int(wire.slot))
    }
    (at, cpuSeconds, processes) = (Timestamp(wire: wire.at), wire.cpuSeconds, Int(wire.processes))
    (memoryBytes, memoryLimitBytes) = (wire.memoryBytes, wire.memoryLimitBytes)
    (networkReceivedBytes, networkSentBytes) = (wire.networkReceivedBytes, wire.networkSentBytes)
    (diskReadBytes, diskWrittenBytes) = (wire.diskReadBytes, wire.diskWrittenBytes)
    cacheBytes = wire.cacheBytes
  }

  package func wire(on node: NodeID) -> Warren_V1_Usage {
    .with {
      if let owner {
        $0.taskID = owner.task.rawValue
        $0.containerID = owner.container
        $0.slot = UInt32(clamping: owner.slot)
        $0.service = owner.service
        $0.stack = owner.stack
      }
      $0.nodeID = node.rawValue
      $0.at = at.wire
      $0.cpuSeconds = cpuSeconds
      $0.processes = UInt32(clamping: processes)
      $0.memoryBytes = memoryBytes
      $0.cacheBytes = cacheBytes
      $0.memoryLimitBytes = memoryLimitBytes
      $0.networkReceivedBytes = networkReceivedBytes
      $0.networkSentBytes = networkSentBytes
      $0.diskReadBytes = diskReadBytes
      $0.diskWrittenBytes = diskWrittenBytes
    }
  }
}

extension Warren_V1_Usage {
  /// The memory that every view shows. The cache is left out, because reading a large file is no growth.
  package var memoryWithoutCache: Int64 { max(memoryBytes - cacheBytes, 0) }
}
