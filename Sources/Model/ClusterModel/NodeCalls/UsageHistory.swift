/// The resources that a service or a machine used during one period.
package struct UsagePeriod: Hashable, Sendable {
  package struct Peak: Hashable, Sendable {
    package var value: Double
    package var at: Timestamp

    package init(_ value: Double, at: Timestamp) {
      self.value = value
      self.at = at
    }
  }

  package var from: Timestamp
  package var to: Timestamp
  /// The number of seconds that were measured. Less than `to - from` if the service or machine was down for a while.
  package var seconds: Double
  /// The mean CPU usage, where 100 is one core.
  package var cpuPercent = 0.0
  package var cpuPeak: Peak
  /// The share of the time in which a CPU limit throttled the service.
  package var throttledPercent = 0.0
  /// The mean memory usage, without the cache that the kernel can drop.
  package var memoryBytes = 0.0
  package var memoryPeak: Peak
  package var networkReceivedBytes: Int64 = 0
  package var networkSentBytes: Int64 = 0
  package var diskReadBytes: Int64 = 0
  package var diskWrittenBytes: Int64 = 0
  /// For a machine, the free space on the disk that has the least. Nil for a service.
  package var diskFreeBytes: Int64?

  package init(from: Timestamp, to: Timestamp, seconds: Double) {
    self.from = from
    self.to = to
    self.seconds = seconds
    cpuPeak = Peak(0, at: to)
    memoryPeak = cpuPeak
  }

  /// The sum of two periods that follow each other, such as those of a task before and after a move.
  package func followed(by other: UsagePeriod) -> UsagePeriod {
    adding(other, seconds: seconds + other.seconds, peak: { $1.value > $0.value ? $1 : $0 })
  }

  /// The sum of two periods that may overlap, such as those of two replicas. The peaks of overlapping periods are
  /// added, even though they may have occurred at different times.
  package func beside(_ other: UsagePeriod) -> UsagePeriod {
    guard from < other.to, other.from < to else { return followed(by: other) }
    let span = (max(to, other.to) - min(from, other.from)) / .seconds(1)
    return adding(other, seconds: min(seconds + other.seconds, span)) {
      Peak($0.value + $1.value, at: $1.value > $0.value ? $1.at : $0.at)
    }
  }

  private func adding(_ other: UsagePeriod, seconds: Double, peak: (Peak, Peak) -> Peak) -> UsagePeriod {
    var sum = UsagePeriod(from: min(from, other.from), to: max(to, other.to), seconds: seconds)
    for mean in [\UsagePeriod.cpuPercent, \.throttledPercent, \.memoryBytes] where seconds > 0 {
      sum[keyPath: mean] = (self[keyPath: mean] * self.seconds + other[keyPath: mean] * other.seconds) / seconds
    }
    sum.throttledPercent = min(sum.throttledPercent, 100)
    sum.cpuPeak = peak(cpuPeak, other.cpuPeak)
    sum.memoryPeak = peak(memoryPeak, other.memoryPeak)
    sum.networkReceivedBytes = networkReceivedBytes &+ other.networkReceivedBytes
    sum.networkSentBytes = networkSentBytes &+ other.networkSentBytes
    sum.diskReadBytes = diskReadBytes &+ other.diskReadBytes
    sum.diskWrittenBytes = diskWrittenBytes &+ other.diskWrittenBytes
    sum.diskFreeBytes = [diskFreeBytes, other.diskFreeBytes].compactMap(\.self).min()
    return sum
  }
}

/// The recorded usage of a service, or of a whole machine.
package struct UsageSeries: Hashable, Sendable {
  /// The service's name; empty for a machine.
  package var service: String
  /// The periods, oldest first. There is at most one period per `UsageQuery.step`.
  package var periods: [UsagePeriod]

  package init(service: String, periods: [UsagePeriod]) {
    self.service = service
    self.periods = periods
  }

  package var total: UsagePeriod? { periods.first.map { periods.dropFirst().reduce($0) { $0.followed(by: $1) } } }

  /// The sum of two series, such as those of one service on two nodes.
  package func beside(_ other: UsageSeries, _ query: UsageQuery) -> UsageSeries {
    let sums = Dictionary((periods + other.periods).map { (query.step(of: $0), $0) }) { $0.beside($1) }
    return UsageSeries(service: service, periods: sums.sorted(on: \.key).map(\.value))
  }
}

package struct UsageQuery: Hashable, Sendable {
  /// The length of the periods that nodes record.
  package static let resolution = Duration.seconds(300)
  package static let mostPoints = 300

  package var since: Timestamp
  /// The time resolution of the result. Recorded periods that fall into the same interval of this length are merged.
  package var step: Duration
  /// The services to report; empty for all services and the machine.
  package var services: Set<String>

  package init(since: Timestamp, step: Duration, services: Set<String> = []) {
    self.since = since
    self.step = step
    self.services = services
  }

  /// The index of the `step`-long interval that contains the period, counted from 1970 so that all nodes agree.
  package func step(of period: UsagePeriod) -> Int64 {
    period.from.seconds / max(step, Self.resolution).components.seconds
  }
}
