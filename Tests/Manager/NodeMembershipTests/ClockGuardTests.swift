import ClusterModel
import Consensus
import NodeMembership
import Raft
import Testing

@Suite struct ClockGuardTests {
  /// Takes each member's clock in hours, with this manager's first, and returns the members whose clock is wrong.
  private func wrong(_ hours: [Int64?]) -> [UInt64] {
    let members = hours.indices.map { MemberID(rawValue: UInt64($0 + 1)) }
    var overview = RaftOverview.alone
    overview.configuration = ConfigurationState(voters: MemberSet(members))
    for (member, hour) in zip(members, hours).dropFirst() {
      overview.clocks[member] = hour.map { Timestamp(seconds: $0 * 3600) }
    }
    return members.filter { overview.clockProblem(of: $0, now: Timestamp(seconds: (hours[0] ?? 0) * 3600)) != nil }.map(
      \.rawValue)
  }

  @Test func aManagersClockCountsAsWrongOnlyIfAMajorityOfManagersDisagrees() {
    #expect(wrong([9, 1, 1]) == [1])
    #expect(wrong([5, 5, 1]) == [3])
    #expect(wrong([1, 5, 9]) == [1, 3])
    #expect(wrong([9]).isEmpty && wrong([9, 1]).isEmpty && wrong([9, 1, nil]).isEmpty && wrong([1, 1, 1]).isEmpty)
  }
}
