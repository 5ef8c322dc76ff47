import ClusterModel

/// What a pass does with one stack.
enum FollowStep: Equatable {
  /// The owner has stopped the stack, taken it down or rolled it back.
  case held(String)
  /// The stack cannot be deployed as things are. Each pass looks again.
  case refused(FollowFailure.Kind, reason: String)
  /// A commit has failed, and the stack's files are the same.
  case stillFailed(FollowFailure)
  case unchanged
  /// The paths that containers may hold older versions of; nil if that is unknown.
  case deploy(changed: Set<String>?)

  /// What a pass has found out about one stack.
  struct Facts {
    var source: StackSource
    var hold = ""
    /// The inputs that the source does not list, such as a wrapper's file of secrets.
    var otherInputs: [String] = []
    /// The files that have changed since the source's commit; nil if git does not know that commit.
    var changed: Set<String>?
    /// The files that have changed since the commit that failed; nil if git does not know that commit.
    var changedSinceFailure: Set<String>?
    var missingFile: String?
    /// An override file that a commit has added beside the stack's files.
    var newOverride: String?
    var isForced = false
    /// Who else can write one of its Compose files.
    var writeProblem: String?
  }

  init(_ facts: Facts) {
    let source = facts.source
    let inputs = source.inputs + facts.otherInputs + (source.failure?.inputs ?? [])
    func concernsStack(_ paths: Set<String>?) -> Bool {
      // git reports a submodule as one path, which lies above the inputs in it.
      paths?.contains { path in inputs.contains(where: path.overlaps) } ?? true
    }
    if !facts.hold.isEmpty {
      self = .held(facts.hold)
    } else if let file = facts.missingFile {
      self = .refused(.filesGone, reason: "\(file) has gone; deploy the stack by hand from its new files, or delete it")
    } else if let file = facts.newOverride {
      self = .refused(.filesGone, reason: "\(file) is new; deploy the stack by hand once, with or without it")
    } else if let problem = facts.writeProblem {
      self = .refused(.writable, reason: problem)
    } else if facts.isForced {
      self = .deploy(changed: facts.changed)
    } else if let failure = source.failure, failure.isFinal, !source.isUnfinished {
      self = concernsStack(facts.changedSinceFailure) ? .deploy(changed: facts.changed) : .stillFailed(failure)
    } else {
      self = source.isUnfinished || concernsStack(facts.changed) ? .deploy(changed: facts.changed) : .unchanged
    }
  }
}
