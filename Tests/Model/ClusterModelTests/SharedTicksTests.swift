import Testing

@testable import ClusterModel

@Suite struct SharedTicksTests {
  @Test(arguments: [(500, 0, 500), (500, 499, 500), (500, 500, 1000), (500, 1730, 2000), (2000, 510, 2500)])
  func aSleepDeadlineIsRoundedDownToAMultipleOfTheTimerTick(interval: Int, now: Int, deadline: Int) {
    #expect(SharedTicks.deadline(within: .milliseconds(interval), from: .milliseconds(now)) == .milliseconds(deadline))
  }

  @Test(arguments: [0, 50, 750]) func aSleepIsNotRoundedUnlessItLastsAWholeNumberOfTimerTicks(interval: Int) {
    let deadline = SharedTicks.deadline(within: .milliseconds(interval), from: .milliseconds(130))
    #expect(deadline == .milliseconds(130 + interval))
  }
}
