package import ClusterModel
package import WarrenProto

extension UsagePeriod {
  package init(wire: Warren_V1_UsagePeriod) {
    self.init(from: Timestamp(wire: wire.from), to: Timestamp(wire: wire.to), seconds: wire.seconds)
    cpuPercent = wire.cpuPercent
    cpuPeak = Peak(wire.cpuPeakPercent, at: Timestamp(wire: wire.cpuPeakAt))
    throttledPercent = wire.throttledPercent
    memoryBytes = Double(wire.memoryBytes)
    memoryPeak = Peak(Double(wire.memoryPeakBytes), at: Timestamp(wire: wire.memoryPeakAt))
    networkReceivedBytes = wire.networkReceivedBytes
    networkSentBytes = wire.networkSentBytes
    diskReadBytes = wire.diskReadBytes
    diskWrittenBytes = wire.diskWrittenBytes
    if wire.hasDiskFreeBytes { diskFreeBytes = wire.diskFreeBytes }
  }

  package var wire: Warren_V1_UsagePeriod {
    .with {
      $0.from = from.wire
      $0.to = to.wire
      $0.seconds = seconds
      $0.cpuPercent = cpuPercent
      $0.cpuPeakPercent = cpuPeak.value
      $0.cpuPeakAt = cpuPeak.at.wire
      $0.throttledPercent = throttledPercent
      $0.memoryBytes = Int64(exactly: memoryBytes.rounded()) ?? 0
      $0.memoryPeakBytes = Int64(exactly: memoryPeak.value.rounded()) ?? 0
      $0.memoryPeakAt = memoryPeak.at.wire
      $0.networkReceivedBytes = networkReceivedBytes
      $0.networkSentBytes = networkSentBytes
      $0.diskReadBytes = diskReadBytes
      $0.diskWrittenBytes = diskWrittenBytes
      if let diskFreeBytes { $0.diskFreeBytes = diskFreeBytes }
    }
  }
}

extension UsageSeries {
  package init(wire: Warren_V1_UsageSeries) {
    self.init(service: wire.isNode ? "" : wire.name, periods: wire.periods.map(UsagePeriod.init(wire:)))
  }

  /// - Parameter node: the node that was measured. A series for the whole machine is named after it.
  package func wire(on node: NodeID) -> Warren_V1_UsageSeries {
    .with {
      $0.name = service.isEmpty ? node.rawValue : service
      $0.isNode = service.isEmpty
      if let total { $0.total = total.wire }
      $0.periods = periods.map(\.wire)
    }
  }
}

extension UsageQuery {
  package init(wire: Warren_V1_UsageQuery) {
    self.init(since: Timestamp(wire: wire.since), step: Duration(wire: wire.step), services: Set(wire.services))
  }

  package var wire: Warren_V1_UsageQuery {
    .with {
      $0.since = since.wire
      $0.step = step.wire
      $0.services = services.sorted()
    }
  }
}
