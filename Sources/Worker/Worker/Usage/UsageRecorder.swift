package import ClusterModel
import FileCopy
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
  /// The days until each disk is full, by its name in the history.
  private let forecast = NIOLockedValueBox([String: Int]())

  /// - Parameter directory: where the history is stored; nil turns the history off.
  package init(directory: String?, warnings: TaskWarnings, now: @escaping @Sendable () -> Timestamp) {
    log = directory.map(UsageLog.init)
    self.warnings = warnings
    self.now = now
  }

  /// The time since the last sample, if the recorder in this directory did not stop in order.
  package static func outage(in directory: String, now: Timestamp) -> Duration? {
    UsageLog(directory: directory).lastSampleTime.map { max(now - $0, .zero) }
  }

  /// The latest forecast for `NodeFaults.daysUntilFull`.
  package var daysUntilFull: Int {
    forecast.withLockedValue { days in UsageSums.diskNames.compactMap { days[$0] } }.filter { $0 > 0 }.min() ?? 0
  }

  /// The latest forecast for a disk that only services write to; 0 if it will not be full soon.
  package func daysUntilFull(of disk: WatchedDisk) -> Int { forecast.withLockedValue { $0[disk.historyName] } ?? 0 }

  /// Samples the node's usage until the task is cancelled.
  package func run(_ node: WorkerOperations) async throws {
    let clock = ContinuousClock()
    var sampledAt = clock.now
    var forecastAt: ContinuousClock.Instant?
    var killedAt: [TaskID: Timestamp] = [:]
    await log?.recoverOpenPeriod()
    defer {
      save()
      log?.close()
    }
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
      let killed = await node.agent.latestTasks.filter { $0.status.lastExit?.cause == .outOfMemory }
      let kills = killed.filter { killedAt[$0.id] != $0.status.lastExit?.at }
        .map { ($0.serviceName, $0.spec.limits.memoryBytes) }
      killedAt = killed.indexed(by: \.id).compactMapValues(\.status.lastExit?.at)
      if log != nil {
        // A write to a stalled disk must not take one of the few threads that send heartbeats.
        try await BlockingExecutor.run {
          add(
            sample, after: elapsed, kills: Dictionary(kills, uniquingKeysWith: max), disks: await node.directories(),
            others: await node.disks().disks.filter { !$0.isOwn })
        }
      }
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
      guard period.to >= query.since, !UsageSums.isDisk(name) else { return }
      let step = query.step(of: period)
      let sum = steps[name]?[step]?.followed(by: period) ?? period
      steps[name, default: [:]][step] = sum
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

  private func add(
    _ sample: [ResourceUsage], after elapsed: Duration, kills: [String: Int64], disks: [String], others: [WatchedDisk]
  ) {
    let now = now()
    let free = disks.map { Int64(clamping: (DiskSpace(of: $0) ?? DiskSpace(of: disks[0]))?.freeBytes ?? 0) }
    // Leave out the temporary services of restore drills, which get new names each time.
    let rows = sample.filter { $0.owner?.stack.hasPrefix(Drill.stackPrefix) != true }
    // Start a new period at each multiple of `UsageQuery.resolution`, so no period spans a boundary or a clock jump.
    let step = (now + (.zero - elapsed)).seconds / UsageQuery.resolution.components.seconds
    let begun = sums.withLockedValue { $0.periods[""]?.from }
    let ended = begun.map { $0.seconds / UsageQuery.resolution.components.seconds != step } == true ? save() : [:]
    let otherDisks = Dictionary(
      others.map { ($0.historyName, Int64(clamping: $0.space.freeBytes)) }, uniquingKeysWith: min)
    sums.withLockedValue {
      $0.add(rows, at: now, after: elapsed, freeBytes: free, otherDisks: otherDisks, kills: kills)
    }
    // The period that has just ended may not have reached the disk yet.
    log?.keep(open: [ended, sums.withLockedValue(\.periods)])
  }

  @discardableResult
  private func save() -> [String: UsagePeriod] {
    let periods = sums.withLockedValue { $0.take() }
    log?.append(periods, at: periods[""]?.to ?? now())
    return periods
  }

  func updateForecast() async {
    var disks: [String: [UsagePeriod]] = [:]
    let lines = Int(DiskForecast.window / UsageQuery.resolution)
    try? await log?.read(LogQuery(tail: lines), of: []) {
      if UsageSums.isDisk($0) { disks[$0, default: []].append($1) }
    }
    let earlier = forecast.withLockedValue { $0 }
    let days = disks.map { ($0, DiskForecast.daysUntilFull(after: $1, now: now(), wasWarning: earlier[$0] ?? 0 > 0)) }
    forecast.withLockedValue { $0 = Dictionary(uniqueKeysWithValues: days) }
  }
}
