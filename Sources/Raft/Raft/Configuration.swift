/// The membership of a Raft group: its voters and learners.
package struct Configuration: Hashable, Sendable {
  package var voters = JointQuorum()
  /// Non-voting members: they receive the log, but count towards no quorum.
  package var learners: MemberSet = []
  /// Outgoing voters that become learners when the joint configuration is left. They are listed separately until then,
  /// because a member is never a voter and a learner at once.
  package var learnersNext: MemberSet = []
  /// Whether the leader proposes to leave the joint configuration as soon as that configuration has been applied.
  package var autoLeave = false

  package var isJoint: Bool { voters.isJoint }

  package var state: ConfigurationState {
    ConfigurationState(
      voters: voters.incoming, votersOutgoing: voters.outgoing, learners: learners, learnersNext: learnersNext,
      autoLeave: autoLeave)
  }
}

/// A configuration in the flat form that snapshots store (`ConfState` in etcd-io/raft).
package struct ConfigurationState: Hashable, Sendable {
  package var voters: MemberSet
  package var votersOutgoing: MemberSet
  package var learners: MemberSet
  package var learnersNext: MemberSet
  package var autoLeave: Bool

  package init(
    voters: MemberSet = [], votersOutgoing: MemberSet = [], learners: MemberSet = [], learnersNext: MemberSet = [],
    autoLeave: Bool = false
  ) {
    self.voters = voters
    self.votersOutgoing = votersOutgoing
    self.learners = learners
    self.learnersNext = learnersNext
    self.autoLeave = autoLeave
  }
}
