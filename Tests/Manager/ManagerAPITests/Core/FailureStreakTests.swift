import ClusterModel
import TestKit
import Testing

@testable import ManagerCore

@Suite struct FailureStreakTests {
  private let clock = ManualClock()
  private let full = WarrenError(.resourceExhausted, "the disk is full")

  @Test func theSameErrorIsLoggedAtGrowingIntervals() {
    var streak = FailureStreak(since: .epoch, clock: clock)
    var logged: [Int] = []
    for second in 0..<3600 {
      if streak.add(full) { logged.append(second) }
      #expect(streak.isPersistent == (second >= 300))
      clock.advance(by: .seconds(1))
    }
    #expect(logged == [0, 2, 6, 14, 30, 62, 126, 254, 510, 1022, 1622, 2222, 2822, 3422])
    #expect(streak.count == 3600)
  }

  @Test func aDifferentErrorInAFailureStreakIsLoggedAtOnce() {
    var streak = FailureStreak(since: .epoch, clock: clock)
    let logged = [full, full, WarrenError(.unavailable, "no quorum")].map { streak.add($0) }
    #expect(logged == [true, false, true])
  }

  @Test func twoFailuresAnHourApartAreNotAPersistentFailure() {
    var streak = FailureStreak(since: .epoch, clock: clock)
    for _ in 0..<2 {
      _ = streak.add(full)
      clock.advance(by: .seconds(3600))
    }
    #expect(!streak.isPersistent)
  }
}
