import ClusterModel
import Foundation
import Testing

@testable import Worker

@Suite struct UsageHistoryTests {
  private var sums = UsageSums()
  private var now = Timestamp(seconds: 1_800_000_000)

  private func row(_ container: String, cpu: Double, memory: Int64 = 0, cache: Int64 = 0) -> ResourceUsage {
    var usage = ResourceUsage()
    usage.owner = .init(task: "t", container: container, service: "web", stack: "", slot: 1)
    usage.cpuSeconds = cpu
    usage.memoryBytes = memory
    usage.cacheBytes = cache
    return usage
  }

  private mutating func sample(_ rows: ResourceUsage...) {
    now = now + .seconds(30)
    sums.add(rows, at: now, after: .seconds(30), freeBytes: [])
  }

  @Test mutating func aContainerRestartDoesNotDistortTheCPURate() throws {
    sample(row("a", cpu: 5000))
    sample(row("a", cpu: 5003))
    sample(row("b", cpu: 3))
    let period = try #require(sums.periods["web"])
    #expect(period.cpuPercent == 10 && period.cpuPeak.value == 10 && period.seconds == 60)
  }

  @Test mutating func thePageCacheDoesNotCountAsMemoryUsage() {
    sample(row("a", cpu: 0, memory: 100))
    sample(row("a", cpu: 0, memory: 9100, cache: 9000))
    #expect(sums.periods["web"]?.memoryPeak.value == 100)
  }

  @Test mutating func cpuUsageIsSummedOverReplicasAndThePeakTimeIsRecorded() throws {
    sample(row("a", cpu: 0), row("b", cpu: 0))
    sample(row("a", cpu: 30), row("b", cpu: 15))
    let peakTime = now
    for _ in 0..<9 { sample(row("a", cpu: 30), row("b", cpu: 15)) }
    let period = try #require(sums.periods["web"])
    #expect(period.cpuPeak == UsagePeriod.Peak(150, at: peakTime) && abs(period.cpuPercent - 15) < 0.001)
  }

  @Test func movingAServiceBetweenNodesDoesNotDistortItsMeanCPUUsage() {
    let halves = [0, 150].map { offset in
      var period = UsagePeriod(from: now + .seconds(offset), to: now + .seconds(offset + 150), seconds: 150)
      period.cpuPercent = 40
      period.cpuPeak.value = 50
      return UsageSeries(service: "web", periods: [period])
    }
    let sum = halves[0].beside(halves[1], UsageQuery(since: now, step: .seconds(300)))
    #expect(sum.periods.map(\.cpuPercent) == [40] && sum.total?.cpuPeak.value == 50)
  }

  @Test mutating func aTornLineInTheUsageLogLosesOnlyThatLine() async throws {
    let directory = NSTemporaryDirectory() + UUID().uuidString
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let log = UsageLog(directory: directory)
    sample(row("a", cpu: 0))
    sample(row("a", cpu: 15, memory: 4096))
    let periods = sums.take()
    log.append(periods, at: now)
    log.append(periods, at: now)
    let file = try FileHandle(forUpdating: URL(filePath: "\(directory)/container.log"))
    try file.truncate(atOffset: try file.seekToEnd() - 12)
    try file.close()
    log.append(periods, at: now)
    var read: [UsagePeriod?] = []
    try await log.read(LogQuery(), of: ["web"]) { read.append($1) }
    #expect(read == [periods["web"], periods["web"]])
  }

  @Test mutating func aKillForMemoryMakesTheLimitThePeak() {
    var killed = row("a", cpu: 0, memory: 10)
    killed.memoryLimitBytes = 100
    sample(killed)
    killed.memoryKills = 1
    sample(killed)
    #expect(sums.take()["web"]?.memoryPeak.value == 100)
    sample(killed)
    #expect(sums.take()["web"]?.memoryPeak.value == 10)
    sums.add([], at: now, after: .seconds(30), freeBytes: [], kills: ["web": 100])
    #expect(sums.take()["web"]?.memoryPeak.value == 100)
  }

  @Test mutating func afterAPowerCutTheOpenPeriodIsInTheLogOnce() async throws {
    let directory = NSTemporaryDirectory() + UUID().uuidString
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let log = UsageLog(directory: directory)
    for _ in 0..<2 { sample(ResourceUsage()) }
    let ended = sums.take()
    log.append(ended, at: now)
    sample(ResourceUsage())
    log.keep(open: [ended, sums.periods])
    for _ in 0..<2 { await log.recoverOpenPeriod() }
    var read: [UsagePeriod?] = []
    try await log.read(LogQuery(), of: []) { read.append($1) }
    #expect(read == [ended[""], sums.periods[""]] && log.lastSampleTime != nil)
    log.close()
    #expect(log.lastSampleTime == nil)
  }

  /// - Parameter free: returns the free gigabytes at a given number of hours after the start.
  private func forecast(wasWarning: Bool = false, hours: Int = 12, _ free: (Double) -> Double) -> Int {
    let periods = (0...hours * 12).map { step in
      let end = now + .seconds(300 * (step - hours * 12))
      var period = UsagePeriod(from: end, to: end, seconds: 300)
      period.diskFreeBytes = Int64(free(Double(step) / 12) * 1e9)
      return period
    }
    return DiskForecast.daysUntilFull(after: periods, now: now, wasWarning: wasWarning)
  }

  @Test func aDiskThatFillsSteadilyIsForecastToBecomeFull() {
    #expect(forecast { 52 - $0 } == 2)
    #expect(forecast { 92 - $0 } == 0)
    #expect(forecast(wasWarning: true) { 92 - $0 } == 4)
    #expect(forecast(hours: 3) { 52 - $0 } == 0)
  }

  @Test func aOneTimeJumpOrASawtoothInDiskUsageIsNotForecastAsAFullDisk() {
    #expect(forecast { $0 < 9 ? 100 : 30 } == 0)
    #expect(forecast { 30 - $0.truncatingRemainder(dividingBy: 11.5) } == 0)
  }
}
