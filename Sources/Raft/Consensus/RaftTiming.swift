/// The timeouts of a Raft member, most of them in ticks.
package struct RaftTiming: Sendable, Hashable {
  /// The length of a tick. If nil, as in tests, only calls of `RaftMember.tick()` advance the clock.
  package var tick: Duration?
  package var heartbeatTicks: Int
  /// The minimum election timeout. The actual timeout is random, between this and twice this.
  package var electionTicks: Int
  /// The maximum random delay before an election after the leader's process has died. The delay makes split votes rare.
  package var hintJitterTicks: Int
  package var candidateRetryTicks: ClosedRange<Int>
  /// The time that one write may take before a leader treats its disk as stalled and transfers leadership.
  package var stalledDiskTicks: Int
  /// The timeout of proposals and reads: four seconds, so that a user gets an answer within five. It is a duration
  /// rather than a number of ticks, because a busy machine misses ticks.
  package var requestTime: Duration
  /// The time after which an unanswered proposal or read is sent again, in case its message was lost.
  package var requestRetryTicks: Int
  /// The backoff range after a failed snapshot transfer. The backoff starts low, since the receiver may only have been
  /// busy, and then doubles. The upper bound is also the retry interval for taking a snapshot on a full disk.
  package var snapshotRetryTicks: ClosedRange<Int>
  /// The longest time that a leader waits for another member to take over, such as at shutdown.
  package var handOverTicks: Int
  /// The time that voters have to answer a `rollCall()` before they count as lost.
  package var rollCallTicks: Int

  /// The timing for managers at one site: heartbeats every 100 ms, elections after 300 to 600 ms.
  package static let lan = RaftTiming(scale: 1)
  /// The timing for managers that are far apart: heartbeats and elections take five times as long.
  package static let wan = RaftTiming(scale: 5)

  /// - Parameter scale: a factor for the tick length. Longer ticks cause fewer wakeups than larger tick counts would.
  private init(scale: Int) {
    tick = .milliseconds(10 * scale)
    heartbeatTicks = 10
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
