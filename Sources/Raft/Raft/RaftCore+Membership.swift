extension RaftCore {
  /// Applies a committed membership change.
  /// - Throws: `.invalidChange`; nothing has changed then.
  mutating func apply(_ change: ConfigurationChange) throws(RaftError) -> ConfigurationState {
    var changer = ConfigurationChanger(tracker: tracker, lastIndex: log.lastIndex)
    try changer.apply(change)
    return adopt(changer)
  }

  mutating func adopt(_ changer: ConfigurationChanger) -> ConfigurationState {
    tracker.adopt(changer)
    let state = tracker.configuration.state
    guard role == .leader else { return state }
    if tracker[id]?.isLearner != false {
      // The leader was removed or demoted. It kept leading until that change was committed (Raft paper, 6).
      if options.stepsDownOnRemoval { becomeFollower(term, leader: .none) }
      return state
    }
    if state.voters.isEmpty { return state }
    answerConfirmedReads()
    if commit() {
      // The new set of voters forms a quorum for entries that were not committed before.
      confirmEarlyReads()
      broadcastAppend()
    } else {
      for member in tracker.ids where member != id { sendAppend(to: member, ifEmpty: false) }
    }
    if transferee != .none, !tracker.configuration.voters.members.contains(transferee) { transferee = .none }
    return state
  }
}
