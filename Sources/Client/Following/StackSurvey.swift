import ClusterModel
import Glibc

/// Gathers the facts that decide each stack's step at one commit. Stacks that are at that commit cost no call of git.
struct StackSurvey {
  let git: Git
  let target: Git.Commit
  var tree: LiveTree
  let tracked: Set<String>
  let access: WriteAccess
  let options: FollowOptions
  private var differences: [String: Set<String>?] = [:]

  init(at target: Git.Commit, _ git: Git, _ access: WriteAccess, _ options: FollowOptions) async throws {
    self.git = git
    self.target = target
    self.access = access
    self.options = options
    tree = try await LiveTree(at: target, git)
    tracked = Set(tree.tracked.keys)
    differences[target.id] = .some([])
  }

  mutating func step(for stack: FollowSite.Stack) async -> FollowStep {
    let source = stack.source
    var facts = FollowStep.Facts(source: source, hold: stack.hold)
    guard stack.hold.isEmpty else { return FollowStep(facts) }
    facts.otherInputs = stack.wrapperFiles.filter(tracked.contains)
    // A wrapper runs before anything could compare its files, and can set any variable of the deploy.
    let exposed = stack.wrapperFiles.filter {
      !tracked.contains($0) && access.writer(of: $0) != nil && Glibc.access($0, F_OK) == 0
    }
    facts.writeProblem = (source.composeFiles + exposed).compactMap(access.problem(with:)).first
    facts.changed = await paths(changedSince: source.commit)
    let changed = facts.changed ?? []
    facts.missingFile = source.composeFiles.first {
      !tracked.contains($0) && (changed.contains($0) || Glibc.access($0, F_OK) != 0)
    }
    if let first = source.composeFiles.first, let dot = first.lastIndex(of: ".") {
      let overrides = ["yaml", "yml"].map { "\(first[..<dot]).override.\($0)" }
      let added = overrides.filter { changed.contains($0) && tracked.contains($0) && !source.composeFiles.contains($0) }
      // One that the last deploy has seen and left out stays left out.
      if let file = added.first, let old = try? await git.entries(at: source.commit), old[file] == nil {
        facts.newOverride = file
      }
    }
    facts.isRequested = [options.forcedStack, options.retriedStack].contains(stack.name)
    facts.now = .now
    // The live files need not be those of the stack's commit: the owner may have pulled or reset.
    facts.changed?.formUnion(tree.pending.keys.filter(stack.uses))
    if !source.contentCommit.isEmpty, let stale = await paths(changedSince: source.contentCommit) {
      facts.changed?.formUnion(stale.subtracting(source.composeFiles))
    }
    if let failure = source.failure { facts.changedSinceFailure = await paths(changedSince: failure.commit) }
    if source.mayRunOtherCommit, case .deploy = FollowStep(facts) {
      // Containers may hold the files of any commit since the last good one, even of one that was reverted.
      let touched = await git.paths(touchedFrom: source.commit, to: target.id) ?? []
      facts.changed?.formUnion(touched.union(facts.changedSinceFailure ?? []))
    }
    return FollowStep(facts)
  }

  /// The Compose files in git that none of these stacks reads.
  func newProjects(beside stacks: [FollowSite.Stack]) -> [String] {
    let known = Set(stacks.flatMap(\.source.inputs))
    return tracked.filter { path in
      let name = path[(path.lastIndex(of: "/") ?? path.startIndex)...]
      return name.hasPrefix("/compose.") || name.hasPrefix("/docker-compose.")
    }
    .filter { ($0.hasSuffix(".yaml") || $0.hasSuffix(".yml")) && !known.contains($0) }.map(git.checkout.name(of:))
  }

  private mutating func paths(changedSince commit: String) async -> Set<String>? {
    if let known = differences[commit] { return known }
    let paths = await git.paths(changedFrom: commit, to: target.id)
    differences[commit] = .some(paths)
    return paths
  }
}
