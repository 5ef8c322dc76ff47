import ClusterModel
import Testing

@testable import Worker

struct LinkPulseTests {
  private static func untilLost(_ pulse: inout LinkPulse, heardEach: Bool = false) -> (Duration, beats: Int) {
    var (passed, beats) = (Duration.zero, 0)
    while true {
      passed += pulse.interval
      switch pulse.tick() {
      case .lost: return (passed, beats)
      case .heartbeat: beats += 1
      case .nothing: break
      }
      if heardEach { pulse.heard() }
    }
  }

  @Test func aConnectionAttemptToAManagerTimesOutAfterTwoSeconds() {
    var pulse = LinkPulse()
    #expect(Self.untilLost(&pulse).0 == .seconds(2))
  }

  @Test func aWorkerDisconnectsFromAManagerThatDoesNotOpenASessionWithinFiveSeconds() {
    var pulse = LinkPulse()
    pulse.heard()
    #expect(Self.untilLost(&pulse, heardEach: true).0 == .seconds(5))
  }

  @Test func aWorkerSendsHeartbeatsAndDetectsASilentManagerWithinTwoSeconds() {
    var pulse = LinkPulse()
    pulse.heard()
    pulse.opened(workerInterval: .seconds(2), managerInterval: .milliseconds(500))
    var beats = 0
    for _ in 0..<400 {
      if pulse.tick() == .heartbeat { beats += 1 }
      pulse.heard()
    }
    #expect(beats == 100)
    let (passed, more) = Self.untilLost(&pulse)
    #expect(passed == .milliseconds(1500) && more == 0)
  }

  private static func opened() -> LinkPulse {
    var pulse = LinkPulse()
    pulse.heard()
    pulse.opened(workerInterval: .seconds(2), managerInterval: .milliseconds(500))
    return pulse
  }

  /// How long the link lasts; nil if it survives.
  /// - Parameter bytes: the total that the connection has received at each tick.
  private static func lifetime(_ pulse: LinkPulse, hasOperations: Bool = false, bytes: (Int) -> Int?) -> Duration? {
    var pulse = pulse
    for tick in 1...1000 {
      if case .lost = pulse.tick(receivedBytes: bytes(tick), hasOperations: hasOperations) {
        return pulse.interval * tick
      }
    }
    return nil
  }

  @Test func receivedDataKeepsAManagerConnectionAliveButPingsDoNot() {
    #expect(Self.lifetime(Self.opened()) { $0 * 1400 } == nil)
    #expect(Self.lifetime(Self.opened()) { $0 * 39 } == .milliseconds(1500))
  }

  @Test func aBusyWorkerWaitsLongerForASilentManager() {
    #expect(Self.lifetime(Self.opened(), hasOperations: true) { _ in 0 } == .seconds(5))
    #expect(Self.lifetime(Self.opened()) { min($0, 3) * 1400 } == .seconds(6), "a message that stalls after 1 s")
  }

  @Test func aConnectedWorkerWaitsLongerIfThereIsNoOtherManager() {
    var open = Self.opened()
    open.hasAlternative = false
    #expect(Self.lifetime(open) { _ in 0 } == .seconds(6))
    var dialing = LinkPulse()
    dialing.hasAlternative = false
    #expect(Self.lifetime(dialing) { _ in 0 } == .seconds(6))
    #expect(Self.lifetime(dialing) { _ in nil } == .seconds(2))
  }

  @Test func anUnreasonableHeartbeatIntervalIsClamped() {
    for interval in [Duration.zero, .seconds(-1), .seconds(1_000_000)] {
      var pulse = LinkPulse()
      pulse.heard()
      pulse.opened(workerInterval: interval, managerInterval: interval)
      #expect((.milliseconds(50)...(.seconds(60))).contains(pulse.interval))
    }
  }
}
