import ClusterModel
import Orchestration
import Testing

/// The copy is of second 0, and it is second 1,000.
struct PowerCutTests {
  private func discount(
    standby: Range<Int64>?, managers: [Range<Int64>?], standbySilence: Int = 0, leaderSilence: Int = 0
  ) -> Int64 {
    let period = { (range: Range<Int64>) in Timestamp(seconds: range.lowerBound)..<Timestamp(seconds: range.upperBound)
    }
    return PowerCut(standby: standby.map(period), managers: managers.map { $0.map(period) }).timeWithoutWrites(
      since: Timestamp(seconds: 0), standbySilence: .seconds(standbySilence), leaderSilence: .seconds(leaderSilence),
      now: Timestamp(seconds: 1000)
    ).components.seconds
  }

  @Test func theTimeInWhichTheStandbyAndAMajorityWereOffDoesNotCountOnceTheLastLeaseHasEnded() {
    #expect(discount(standby: 50..<900, managers: [nil, 50..<900, 100..<880]) == 780 - 13)
    #expect(discount(standby: 50..<900, managers: [50..<900], standbySilence: 100, leaderSilence: 90) == 837 + 77)
  }

  @Test func aLeaderElsewhereThatHasNotHeardThePrimaryIsProofToo() {
    #expect(discount(standby: 50..<900, managers: [nil, nil, nil], leaderSilence: 990) == 850 - 13)
  }

  @Test func theWaitForThePrimarysBootDoesNotCountAfterAShortCutEither() {
    #expect(discount(standby: 880..<880, managers: [880..<880], standbySilence: 120, leaderSilence: 115) == 115 - 13)
  }

  @Test func timeInWhichAGrantorMayHaveRunCounts() {
    #expect(discount(standby: 50..<900, managers: [nil, 50..<900, nil], leaderSilence: 10) == 0)
    #expect(discount(standby: nil, managers: [50..<900], standbySilence: 900, leaderSilence: 900) == 0)
    #expect(discount(standby: -900..<(-50), managers: [-900..<(-50)], standbySilence: 900, leaderSilence: 900) == 0)
    #expect(discount(standby: 50..<900, managers: [50..<400, 500..<900, nil]) == 0)
  }
}
