import ClusterModel

/// What a pass does with one stack.
enum FollowStep: Equatable {
  /// The owner has stopped the stack, taken it down or rolled it back.
  case held(String)
  /// The stack cannot be deployed as things are. Each pass looks again.
  case refused(FollowFailure.Kind, reason: String)
  /// A commit has failed, and the stack's files are the same.
  case stillFailed(FollowFailure)
  /// An outage has lasted for so long that not every pass tries again.
  case delayed(FollowFailure)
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
    /// Whether the owner has asked for this stack, with `--deploy` or `--retry`.
    var isRequested = false
    var now = Timestamp(seconds: 0)
    /// A message that says who else can write one of the stack's Compose files, or a file of its wrapper.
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
      self = .refused(.filesGone, reason: "\(file) has gone")
    } else if let file = facts.newOverride {
      self = .refused(.filesGone, reason: "\(file) is new, and a pass does not choose the Compose files")
    } else if let problem = facts.writeProblem {
      self = .refused(.writable, reason: problem)
    } else if facts.isRequested {
      self = .deploy(changed: facts.changed)
    } else if !source.mayRunOtherCommit, !concernsStack(facts.changed) {
      self = .unchanged
    } else if let failure = source.failure, !concernsStack(facts.changedSinceFailure) {
      let isDelayed = failure.retryAt.map { facts.now < $0 } ?? false
      let isOver = failure.isFinal && !source.isUnfinished
      self = isOver ? .stillFailed(failure) : isDelayed ? .delayed(failure) : .deploy(changed: facts.changed)
    } else {
      self = .deploy(changed: facts.changed)
    }
  }
}
