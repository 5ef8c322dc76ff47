package import ClusterModel
package import WarrenProto

extension StackSource {
  package init(wire: Warren_V1_StackSource) {
    self.init(node: NodeID(wire.nodeID), checkout: wire.checkout, directory: wire.directory)
    composeFiles = wire.composeFiles
    environmentFiles = wire.envFiles
    profiles = wire.profiles
    ignoresUnsupported = wire.ignoreUnsupported
    inputs = wire.inputs
    buildInputs = wire.buildInputs
    variables = wire.variables
    missingVariables = wire.missingVariables
    digests = wire.digests
    formerCheckout = wire.formerCheckout
    commit = wire.commit
    contentCommit = wire.contentCommit
    isUnfinished = wire.unfinished
    wasRolledBack = wire.rolledBack
    if wire.hasFailure { failure = FollowFailure(wire: wire.failure) }
  }

  package var wire: Warren_V1_StackSource {
    .with {
      $0.nodeID = node.rawValue
      $0.checkout = checkout
      $0.directory = directory
      $0.composeFiles = composeFiles
      $0.envFiles = environmentFiles
      $0.profiles = profiles
      $0.ignoreUnsupported = ignoresUnsupported
      $0.inputs = inputs
      $0.buildInputs = buildInputs
      $0.variables = variables
      $0.missingVariables = missingVariables
      $0.digests = digests
      $0.formerCheckout = formerCheckout
      $0.commit = commit
      $0.contentCommit = contentCommit
      $0.unfinished = isUnfinished
      $0.rolledBack = wasRolledBack
      if let failure { $0.failure = failure.wire }
    }
  }
}

extension FollowFailure {
  package init(wire: Warren_V1_FollowFailure) {
    self.init(Kind(rawValue: UInt8(clamping: wire.kind.rawValue)) ?? .failed, commit: wire.commit, reason: wire.reason)
    subject = wire.subject
    inputs = wire.inputs
    since = Timestamp(wire: wire.since)
    if wire.hasTriedAt { triedAt = Timestamp(wire: wire.triedAt) }
    isBeforeDeploy = wire.beforeDeploy
    isOfReading = wire.ofReading
  }

  package var wire: Warren_V1_FollowFailure {
    .with {
      $0.kind = Warren_V1_FollowFailure.Kind(kind)
      $0.commit = commit
      $0.subject = subject
      $0.reason = reason
      $0.inputs = inputs
      $0.since = since.wire
      if let triedAt { $0.triedAt = triedAt.wire }
      $0.beforeDeploy = isBeforeDeploy
      $0.ofReading = isOfReading
    }
  }
}

extension Follower {
  package init(wire: Warren_V1_Follower) {
    self.init(checkout: wire.checkout, lastPassAt: Timestamp(wire: wire.lastPassAt))
    if wire.hasInterval { interval = Duration(wire: wire.interval) }
    rehearses = wire.rehearse
    wrapper = wire.wrapper
    stackWrappers = wire.stackWrappers
    if wire.hasProblemSince {
      problem = Problem(wire.problem, isOfFetch: wire.fetchFailed, since: Timestamp(wire: wire.problemSince))
    }
  }

  package var wire: Warren_V1_Follower {
    .with {
      $0.checkout = checkout
      if let interval { $0.interval = interval.wire }
      $0.rehearse = rehearses
      $0.wrapper = wrapper
      $0.stackWrappers = stackWrappers
      $0.lastPassAt = lastPassAt.wire
      guard let problem else { return }
      $0.problem = problem.reason
      $0.fetchFailed = problem.isOfFetch
      $0.problemSince = problem.since.wire
    }
  }
}
