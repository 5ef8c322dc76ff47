/// The membership of a Raft group: its voters and learners.
package struct Configuration: Hashable, Sendable {
  package var voters = JointQuorum()
  /// Non-voting members: they receive the log, but count towards no quorum.
  package var learners: MemberSet = []
  /// The outgoing voters that become learners when the joint configuration ends. Until then they are kept out of
  /// `learners`, because a member must never be both a voter and a learner.
  package var learnersNext: MemberSet = []
  /// Whether the leader automatically proposes to end this joint configuration once it has been applied.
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
