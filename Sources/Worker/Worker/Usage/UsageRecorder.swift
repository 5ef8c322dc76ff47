package import ClusterModel
import NIOConcurrencyHelpers

/// Samples the resource usage of the node's containers, and stores the history. Sampling also detects out-of-memory
/// kills, so it continues even if the history is turned off.
package final class UsageRecorder: Sendable {
  private static let interval = Duration.seconds(30)
  private static let forecastInterval = Duration.seconds(1800)

  /// The history's files; nil if the history is turned off.
  private let log: UsageLog?
  private let warnings: TaskWarnings
  private let now: @Sendable () -> Timestamp
  private let sums = NIOLockedValueBox(UsageSums())
  private let forecast = NIOLockedValueBox(0)

  /// - Parameter directory: where the history is stored; nil turns the history off.
  package init(directory: String?, warnings: TaskWarnings, now: @escaping @Sendable () -> Timestamp) {
    log = directory.map(UsageLog.init)
    self.warnings = warnings
    self.now = now
  }

  /// The latest forecast for `NodeFaults.daysUntilFull`.
  package var daysUntilFull: Int { forecast.withLockedValue { $0 } }

  /// Samples the node's usage until the task is cancelled.
  package func run(_ node: WorkerOperations) async throws {
    let clock = ContinuousClock()
    var sampledAt = clock.now
    var forecastAt: ContinuousClock.Instant?
    defer { save() }
    // Wait until the agent has found its containers at startup. Otherwise the next sample would count them all as new.
    while await !node.agent.hasRecovered { try await clock.sleep(for: .seconds(1)) }
    while true {
      let sample = await node.usage()
      let elapsed = clock.now - exchange(&sampledAt, with: clock.now)
      for row in sample where row.memoryKills > 0 {
        if let owner = row.owner {
          warnings.send(.memoryKills(row.memoryKills, container: owner.container), to: owner.task)
        }
      }
      if log != nil { add(sample, after: elapsed, disks: await node.directories()) }
      if forecastAt.map({ clock.now - $0 > Self.forecastInterval }) ?? true {
        forecastAt = clock.now
        await updateForecast()
      }
      try await clock.tick(every: Self.interval)
    }
  }

  func history(_ query: UsageQuery) async throws -> [UsageSeries] {
    guard let log else {
      throw WarrenError(.failedPrecondition, "it keeps no history; start it with --usage-history")
    }
    var steps: [String: [Int64: UsagePeriod]] = [:]
    func take(_ name: String, _ period: UsagePeriod) {
      guard period.to >= query.since, !UsageSums.diskNames.contains(name) else { return }
      steps[name, default: [:]].merge([query.step(of: period): period]) { $0.followed(by: $1) }
    }
    try await log.read(LogQuery(since: query.since), of: query.services, take)
    for (name, period) in sums.withLockedValue(\.periods) where query.services.isEmpty || query.services.contains(name)
    {
      take(name, period)
    }
    // Limit the number of points. If the clock was once ahead, the log may hold any number of periods in the future.
    return steps.map { name, steps in
      UsageSeries(service: name, periods: steps.sorted(on: \.key).prefix(UsageQuery.mostPoints + 1).map(\.value))
    }
  }

  private func add(_ sample: [ResourceUsage], after elapsed: Duration, disks: [String]) {
    let now = now()
    let free = disks.map { Int64(clamping: (DiskSpace(of: $0) ?? DiskSpace(of: disks[0]))?.freeBytes ?? 0) }
    // Leave out the temporary services of restore drills, which get new names each time.
    let rows = sample.filter { $0.owner?.stack.hasPrefix(Drill.stackPrefix) != true }
    // Start a new period at each multiple of `UsageQuery.resolution`, so no period spans a boundary or a clock jump.
    let step = (now + (.zero - elapsed)).seconds / UsageQuery.resolution.components.seconds
    let begun = sums.withLockedValue { $0.periods[""]?.from }
    if begun.map({ $0.seconds / UsageQuery.resolution.components.seconds != step }) == true { save() }
    sums.withLockedValue { $0.add(rows, at: now, after: elapsed, freeBytes: free) }
  }

  private func save() {
    let periods = sums.withLockedValue { $0.take() }
    log?.append(periods, at: periods[""]?.to ?? now())
  }

  private func updateForecast() async {
    var disks: [String: [UsagePeriod]] = [:]
    let lines = Int(DiskForecast.window / UsageQuery.resolution)
    try? await log?.read(LogQuery(tail: lines), of: Set(UsageSums.diskNames)) { disks[$0, default: []].append($1) }
    let days = disks.values.map { DiskForecast.daysUntilFull(after: $0, now: now(), wasWarning: daysUntilFull > 0) }
    forecast.withLockedValue { $0 = days.filter { $0 > 0 }.min() ?? 0 }
  }
}
