/// The resource usage of a task or a machine, as the kernel counts it. Totals count from the start of the container or
/// machine.
package struct ResourceUsage: Sendable, Equatable {
  package struct Owner: Sendable, Equatable {
    package var task: TaskID
    package var container: String
    package var service: String
    package var stack: String
    package var slot: Int

    package init(task: TaskID, container: String, service: String, stack: String, slot: Int) {
      (self.task, self.container, self.service, self.stack, self.slot) = (task, container, service, stack, slot)
    }
  }

  /// The task that was measured; nil for the machine as a whole.
  package var owner: Owner?
  package var at = Timestamp.epoch
  package var cpuSeconds = 0.0
  package var memoryBytes: Int64 = 0
  /// The reclaimable cache included in `memoryBytes`.
  package var cacheBytes: Int64 = 0
  /// 0 means no limit.
  package var memoryLimitBytes: Int64 = 0
  package var networkReceivedBytes: Int64 = 0
  package var networkSentBytes: Int64 = 0
  package var diskReadBytes: Int64 = 0
  package var diskWrittenBytes: Int64 = 0
  package var processes = 0

  // The following fields are used only on the node, and are not sent to managers.

  /// The part of the cache that Docker's clients subtract from `memoryBytes`.
  package var inactiveFileBytes: Int64 = 0
  package var throttledSeconds = 0.0
  /// The number of processes that the kernel has killed for lack of memory.
  package var memoryKills = 0

  package init() {}
}
