import Testing

@testable import VolumeStorage
@testable import Worker

@Suite struct ReplicationTimingTests {
  private func delays(after results: [ReplicationSchedule.Result]) -> [Int64] {
    var schedule = ReplicationSchedule()
    return results.map { result in
      schedule.note(result, start: .zero, end: .zero, interval: .seconds(60))
      return schedule.due.components.seconds
    }
  }

  @Test func failedReplicationRetriesBackOffUpToTheInterval() {
    #expect(delays(after: [.failed, .unfenced, .failed, .failed, .copied, .failed]) == [10, 20, 40, 60, 60, 10])
    #expect(delays(after: Array(repeating: .unreachable, count: 6)) == [1, 2, 4, 8, 10, 10])
  }

  @Test func replicationBacksOffUpToAnHourWhenItsFreezeTimesOut() {
    let results = Array(repeating: ReplicationSchedule.Result.frozeTooLong, count: 11) + [.copied]
    #expect(delays(after: results) == [10, 20, 40, 80, 160, 320, 640, 1280, 2560, 3600, 3600, 60])
  }

  @Test(arguments: [(5, 60), (100, 110)])
  func replicationIsDueOneIntervalAfterTheLastRunBeganButNeverRightAfterItEnded(took: Int, due: Int) {
    var schedule = ReplicationSchedule()
    schedule.note(.copied, start: .zero, end: .seconds(took), interval: .seconds(60))
    #expect(schedule.due == .seconds(due))
  }

  @Test func elapsedTimeIsMeasuredByUptimeOrByTheWallClockWhicheverAdvancedMore() {
    func age(boot: String, uptime: Int64, date: Int64) -> Duration {
      NodeTime(boot: boot, uptimeNanoseconds: uptime, dateNanoseconds: date)
        .elapsed(since: NodeTime(boot: "first", uptimeNanoseconds: 100, dateNanoseconds: 1000))
    }
    #expect(age(boot: "first", uptime: 130, date: 0) == .nanoseconds(30))
    #expect(age(boot: "first", uptime: 101, date: 1500) == .nanoseconds(500))
    #expect(age(boot: "second", uptime: 120, date: 0) == .nanoseconds(120))
    #expect(age(boot: "second", uptime: 5, date: 1500) == .nanoseconds(500))
  }
}
