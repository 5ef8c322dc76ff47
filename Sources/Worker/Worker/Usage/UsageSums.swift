import ClusterModel

/// Converts samples of the kernel's counters into usage periods for each service. It does no I/O.
struct UsageSums {
  /// The names under which the disks are recorded: those of the data directory, the volumes and the images.
  static let diskNames = ["/data", "/volumes", "/images"]

  /// Whether a name in the history is that of a disk, and not of a service.
  static func isDisk(_ name: String) -> Bool { name.hasPrefix("/") }

  /// The periods since the last `take`, by service name. The name "" stands for the whole machine.
  private(set) var periods: [String: UsagePeriod] = [:]
  /// The previous sample, by container id. The id "" stands for the whole machine.
  private var previous: [String: ResourceUsage]?

  /// - Parameters:
  ///   - elapsed: the time since the last sample, by a monotonic clock.
  ///   - freeBytes: the free space on each of the node's own disks.
  ///   - otherDisks: the free space on the disks that only services write to, by `WatchedDisk.historyName`.
  ///   - kills: the memory limits of the services that have lost a container for memory since the last sample.
  mutating func add(
    _ sample: [ResourceUsage], at now: Timestamp, after elapsed: Duration, freeBytes: [Int64],
    otherDisks: [String: Int64] = [:], kills: [String: Int64] = [:]
  ) {
    let rows = sample.indexed { $0.owner?.container ?? "" }
    // The first sample gives no period, because its counters cover an unknown length of time.
    guard let before = exchange(&previous, with: rows), elapsed > .zero else { return }
    var parts: [String: UsagePeriod] = [:]
    for (id, row) in rows {
      // A new container's counters started from zero.
      var part = Self.period(from: before[id] ?? ResourceUsage(), to: row, at: now, after: elapsed)
      if row.owner == nil { part.diskFreeBytes = freeBytes.min() }
      parts.merge([row.owner?.service ?? "": part]) { $0.beside($1) }
    }
    for (service, limit) in kills {
      var part = parts[service] ?? Self.period(from: ResourceUsage(), to: ResourceUsage(), at: now, after: elapsed)
      part.memoryPeak.value = max(part.memoryPeak.value, Double(limit))
      parts[service] = part
    }
    for (name, bytes) in otherDisks.merging(zip(Self.diskNames, freeBytes), uniquingKeysWith: min) {
      var disk = Self.period(from: ResourceUsage(), to: ResourceUsage(), at: now, after: elapsed)
      disk.diskFreeBytes = bytes
      parts[name] = disk
    }
    periods.merge(parts) { $0.followed(by: $1) }
  }

  mutating func take() -> [String: UsagePeriod] { exchange(&periods, with: [:]) }

  private static func period(
    from old: ResourceUsage, to new: ResourceUsage, at now: Timestamp, after elapsed: Duration
  ) -> UsagePeriod {
    func rise<Number: Comparable & AdditiveArithmetic>(_ counter: KeyPath<ResourceUsage, Number>) -> Number {
      max(new[keyPath: counter] - old[keyPath: counter], .zero)
    }
    let seconds = elapsed / .seconds(1)
    var period = UsagePeriod(from: now + (.zero - elapsed), to: now, seconds: seconds)
    period.cpuPercent = rise(\.cpuSeconds) / seconds * 100
    period.cpuPeak.value = period.cpuPercent
    period.throttledPercent = min(rise(\.throttledSeconds) / seconds * 100, 100)
    period.memoryBytes = Double(max(new.memoryBytes - new.cacheBytes, 0))
    // A kill shows that the limit was reached, even if no sample saw it.
    period.memoryPeak.value = max(period.memoryBytes, rise(\.memoryKills) > 0 ? Double(new.memoryLimitBytes) : 0)
    period.networkReceivedBytes = rise(\.networkReceivedBytes)
    period.networkSentBytes = rise(\.networkSentBytes)
    period.diskReadBytes = rise(\.diskReadBytes)
    period.diskWrittenBytes = rise(\.diskWrittenBytes)
    return period
  }
}
