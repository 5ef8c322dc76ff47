import ClusterModel
import Testing

@Suite struct RestartDeciderTests {
  private static func policy(
    _ condition: RestartPolicy.Condition = .any, delay: Duration = .seconds(1), max: Int = 0, window: Duration = .zero
  ) -> RestartPolicy {
    var policy = RestartPolicy()
    policy.condition = condition
    policy.delay = delay
    policy.maxAttempts = max
    policy.window = window
    return policy
  }

  /// The decisions for a task that ends `count` times with the same outcome, after running for `ranFor` each time.
  private static func decisions(
    _ count: Int, _ outcome: RestartDecider.Outcome, policy: RestartPolicy, ranFor: Duration = .zero
  ) -> [RestartDecider.Decision] {
    var decider = RestartDecider()
    return (0..<count).map {
      decider.attemptEnded(outcome, ranFor: ranFor, policy: policy, now: Timestamp(seconds: Int64($0)))
    }
  }

  private static func delays(_ decisions: [RestartDecider.Decision]) -> [Int64] {
    decisions.map { if case .restart(let delay) = $0 { delay.components.seconds } else { -1 } }
  }

  @Test func dockersDelaysBeginAtATenthOfASecondAndAreResetAfterTenSeconds() {
    var decider = RestartDecider()
    let decisions = [0, 9, 9, 11].map {
      decider.attemptEnded(
        .exited(code: 1), ranFor: .seconds($0), policy: Self.policy(), hasDockersDelays: true, now: .epoch)
    }
    #expect(decisions == [100, 200, 400, 100].map { .restart(after: .milliseconds($0)) })
  }

  @Test func theRestartDelayDoublesUpToAMinute() {
    #expect(
      Self.delays(Self.decisions(9, .exited(code: 1), policy: Self.policy())) == [1, 2, 4, 8, 16, 32, 60, 60, 60])
    #expect(
      Self.delays(Self.decisions(4, .couldNotStart, policy: Self.policy(delay: .seconds(25)))) == [25, 50, 60, 60])
  }

  @Test func anInitialRestartDelayAboveAMinuteStaysConstant() {
    #expect(
      Self.delays(Self.decisions(3, .exited(code: 1), policy: Self.policy(delay: .seconds(300)))) == [300, 300, 300])
  }

  @Test func aZeroDelayRestartsAtOnceAndThenBacksOff() {
    #expect(Self.delays(Self.decisions(5, .exited(code: 1), policy: Self.policy(delay: .zero))) == [0, 1, 2, 4, 8])
  }

  @Test func runningForAMinuteResetsTheBackoff() {
    var decider = RestartDecider()
    let policy = Self.policy()
    let runs: [(ranFor: Int64, delay: Int64)] = [(0, 1), (1, 2), (59, 4), (60, 1), (0, 2), (3600, 1)]
    for run in runs {
      let decision = decider.attemptEnded(.exited(code: 1), ranFor: .seconds(run.ranFor), policy: policy, now: .epoch)
      #expect(decision == .restart(after: .seconds(run.delay)), "after running \(run.ranFor) s")
    }
  }

  @Test(arguments: [
    (RestartPolicy.Condition.none, RestartDecider.Outcome.exited(code: 0), TaskState.complete),
    (.none, .exited(code: 3), .failed),
    (.none, .couldNotStart, .failed),
    (.onFailure, .exited(code: 0), .complete),
  ])
  func aTaskGivesUpWhenItsPolicyForbidsARestart(
    _ condition: RestartPolicy.Condition, _ outcome: RestartDecider.Outcome, _ state: TaskState
  ) {
    guard case .giveUp(let given, _)? = Self.decisions(1, outcome, policy: Self.policy(condition)).first else {
      Issue.record("it was restarted")
      return
    }
    #expect(given == state)
  }

  @Test(arguments: [
    (RestartPolicy.Condition.any, RestartDecider.Outcome.exited(code: 0)), (.any, .exited(code: 137)),
    (.any, .couldNotStart),
    (.onFailure, .exited(code: 1)), (.onFailure, .couldNotStart),
  ])
  func aTaskRestartsWhenItsPolicyAllowsIt(_ condition: RestartPolicy.Condition, _ outcome: RestartDecider.Outcome) {
    #expect(Self.decisions(1, outcome, policy: Self.policy(condition)) == [.restart(after: .seconds(1))])
  }

  @Test func aTaskGivesUpAfterMaxAttempts() {
    let decisions = Self.decisions(4, .exited(code: 1), policy: Self.policy(max: 3))
    #expect(Self.delays(decisions) == [1, 2, 4, -1])
    #expect(decisions.last == .giveUp(state: .failed, reason: "stopped retrying after 3 restarts"))
    #expect(
      Self.decisions(2, .exited(code: 0), policy: Self.policy(max: 1)).last
        == .giveUp(state: .complete, reason: "stopped retrying after 1 restart"))
  }

  @Test func restartsOutsideTheWindowAreNotCounted() {
    var decider = RestartDecider()
    let policy = Self.policy(max: 2, window: .seconds(100))
    func end(at seconds: Int64) -> Bool {
      let decision = decider.attemptEnded(
        .exited(code: 1), ranFor: .seconds(70), policy: policy, now: Timestamp(seconds: seconds))
      return decision == .restart(after: .seconds(1))
    }
    #expect(end(at: 0))
    #expect(end(at: 90))
    #expect(end(at: 180), "the one at 0 no longer counts")
    #expect(!end(at: 185), "those at 90 and 180 do")
  }

  @Test func withoutARestartWindowEveryRestartCountsTowardsMaxAttemptsEvenAfterALongUptime() {
    #expect(
      Self.delays(Self.decisions(3, .exited(code: 1), policy: Self.policy(max: 2), ranFor: .seconds(7200))) == [
        1, 1, -1,
      ])
  }

  @Test func maxAttemptsStillAppliesWhenTheBackoffExceedsTheRestartWindow() {
    var decider = RestartDecider()
    let policy = Self.policy(max: 5, window: .seconds(10))
    var now = Timestamp(seconds: 0)
    var restarts = 0
    while restarts < 100,
      case .restart(let delay) = decider.attemptEnded(.exited(code: 1), ranFor: .zero, policy: policy, now: now)
    {
      now = now + delay + .milliseconds(500)
      restarts += 1
    }
    #expect(restarts == 5)
  }
}
