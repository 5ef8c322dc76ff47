/// How fast members notice that another one is gone, in ticks of Raft's clock.
package struct RaftTiming: Sendable, Hashable {
  /// Nil: nobody but `RaftMember.tick()` moves the clock, as in tests.
  package var tick: Duration?
  package var heartbeatTicks: Int
  /// A follower that hears nothing for so long, up to twice as long, begins an election.
  package var electionTicks: Int
  /// After a closed connection to the leader. Drawn from 0 up to this, so that two members rarely ask at once.
  package var hintJitterTicks: Int
  package var candidateRetryTicks: ClosedRange<Int>
  /// A leader whose disk has not finished a write for so long hands leadership over.
  package var stalledDiskTicks: Int
  /// Proposals and reads fail when their outcome is not known after so long: a second less than the five that people
  /// are to wait for it. By the clock, not in ticks, of which a busy machine misses some.
  package var requestTime: Duration
  /// They are sent again after so long: what carried them may be lost.
  package var requestRetryTicks: Int
  /// Who did not take a snapshot is offered one again after so long: soon, since it may have been busy, then after
  /// twice as long each time. One that found no room on the own disk is taken again after the longest.
  package var snapshotRetryTicks: ClosedRange<Int>
  /// A leader that is shutting down waits at most so long for another to take over.
  package var handOverTicks: Int
  /// Who does not answer for so long when it is asked who is there is away.
  package var rollCallTicks: Int

  /// Managers in one place: heartbeats each 50 ms, elections after 300 to 600 ms.
  package static let lan = RaftTiming(scale: 1)
  /// Managers far apart: five times that.
  package static let wan = RaftTiming(scale: 5)

  /// - Parameter scale: lengthens the tick itself, because each one wakes the process.
  private init(scale: Int) {
    tick = .milliseconds(10 * scale)
    heartbeatTicks = 5
    electionTicks = 30
    hintJitterTicks = 5
    candidateRetryTicks = 5...15
    stalledDiskTicks = 200 / scale
    requestTime = .seconds(4)
    requestRetryTicks = 20
    snapshotRetryTicks = 5...3000 / scale
    handOverTicks = 100
    rollCallTicks = 100
  }
}
