import ClientKit
import ClusterModel
import CommandKit
import Foundation
package import WarrenAPI
import WarrenProto

/// One pass over a checkout: fetches, and deploys the stacks whose files have changed. See docs/design/following.md.
///
/// * A stack's live files change only with its deploy, after it has passed on an export of the commit.
/// * The index has the version of each file that was last deployed. `HEAD` moves when no file is behind.
/// * Each step leaves a state from which the next pass completes or undoes the work.
package struct FollowPass {
  private let checkout: Checkout
  private let options: FollowOptions
  private let isDryRun: Bool
  private let git: Git
  private let site: FollowSite

  package init(_ checkout: Checkout, _ options: FollowOptions, isDryRun: Bool, _ client: WarrenClient) async throws {
    try checkout.requireOwner()
    self.checkout = checkout
    self.isDryRun = isDryRun
    git = Git(checkout: checkout, timeout: options.client.timeout ?? .seconds(300))
    var site = try await FollowSite(checkout.path, client, options.client)
    self.options = options.inheriting(from: site.follower)
    site.options = self.options
    self.site = site
  }

  package func run() async throws {
    let lock = try FileLock(checkout.passLock)
    guard lock.tryToTake() else {
      throw WarrenError(.conflict, "another pass over \(checkout.path) is under way; wait for it")
    }
    let unsettled = isDryRun ? [:] : try await recover()
    let (stacks, writablePaths) = try await site.read()
    for case let name? in [options.forcedStack, options.retriedStack] where !stacks.contains(where: { $0.name == name })
    {
      throw WarrenError(
        .notFound, "stack \(name.quoted) was not deployed from \(checkout.path); see: warren stack list")
    }
    let access = WriteAccess(owner: checkout.owner, writablePaths: writablePaths)
    let (target, commits) = try await fetch(access)
    var survey = try await StackSurvey(at: target, git, access, options)
    var steps: [String: FollowStep] = [:]
    for stack in stacks {
      steps[stack.name] = await survey.step(for: stack)
      if let reason = unsettled[stack.name] { steps[stack.name] = .refused(.outage, reason: reason) }
    }
    let results = stacks.compactMap { stack in steps[stack.name].flatMap { announce($0, of: stack, at: target) } }
    if case let files = survey.newProjects(beside: stacks), !files.isEmpty {
      Terminal.notes(["no stack follows \(files.abridgedList); to follow one, deploy it once by hand, on this machine"])
    }
    let due = stacks.filter { if case .deploy = steps[$0.name] { true } else { false } }
    var failed = results.filter(\.hasFailure).map(\.stack)
    if isDryRun {
      for commit in commits { Terminal.safeLine("Would merge \(commit.id) \(commit.subject)") }
      for stack in due { Terminal.safeLine("Would deploy stack \(stack.name)") }
    } else {
      try await site.record(results)
      var work = PassWork(survey, site)
      defer { work.removeExport() }
      failed += try await work.deploy(due, among: stacks)
      if try await work.writeOtherFiles(), !commits.isEmpty {
        try await git.moveHead(to: target)
        for commit in commits { Terminal.safeLine("Merged \(commit.id) \(commit.subject)") }
      }
    }
    lock.release()
    guard failed.isEmpty else {
      throw WarrenError(
        .failedPrecondition, "commit \(target.id) does not run in \(failed.abridgedList); the errors above say why")
    }
    if due.isEmpty { Terminal.safeLine("Nothing to deploy at \(target.id) \(target.subject)") }
  }

  /// Settles what a killed pass has left, and records what a deploy before 0.8.0 has not.
  /// - Returns: why a stack's files are not settled yet, by stack.
  private func recover() async throws -> [String: String] {
    // A deploy is a process of its own, which a killed pass may have left running.
    let lock = try FileLock(checkout.deployLock)
    try await lock.take()
    let (stacks, writablePaths) = try await site.read()
    // The records in `.git` name files to write, so they count only if no one else can have made them.
    let access = WriteAccess(owner: checkout.owner, writablePaths: writablePaths)
    guard access.problem(withGitDirectory: checkout.gitDirectory) == nil else { return [:] }
    await git.removeStaleLocks()
    try? FileManager.default.removeItem(atPath: checkout.passDirectory)
    var problems: [String: String] = [:]
    for change in try FileSwitch.unsettled(in: checkout) {
      do { try await site.settle(change, git) } catch let error as WarrenError where error.code != .cancelled {
        problems[change.name] = "an earlier deploy cannot be undone yet; \(error.message)"
      }
    }
    let baselines = stacks.filter(\.source.digests.isEmpty).map { stack in
      Warren_V1_FollowReport.Result.with {
        $0.stack = stack.name
        $0.from = stack.source.commit
        $0.baseline = CommitReader.baseline(of: stack).wire
      }
    }
    if !baselines.isEmpty { try await site.record(baselines) }
    lock.release()
    return problems
  }

  /// - Returns: the commit to deploy, and the commits from `HEAD` to it.
  private func fetch(_ access: WriteAccess) async throws -> (target: Git.Commit, commits: [Git.Commit]) {
    var isFetching = false
    do {
      if let problem = access.problem(withGitDirectory: checkout.gitDirectory) {
        throw WarrenError(.failedPrecondition, "\(checkout.path) is not followed: \(problem)")
      }
      isFetching = true
      let target = try await git.fetch()
      isFetching = false
      return (target, try await git.commits(upTo: target))
    } catch let error as WarrenError where !isDryRun {
      let report = Warren_V1_FollowReport.with {
        $0.problem = error.message
        // A branch that has gone does not come back by itself.
        $0.fetchFailed = isFetching && error.code != .notFound
      }
      try await site.record(.report(report))
      throw WarrenError(.failedPrecondition, error.message)
    }
  }

  /// Says why a stack is not deployed.
  /// - Returns: the result to record, if the step is one.
  private func announce(
    _ step: FollowStep, of stack: FollowSite.Stack, at target: Git.Commit
  ) -> Warren_V1_FollowReport.Result? {
    let name = stack.name
    let files = "--deploy \(name) writes the commit's files for that"
    switch step {
    case .held(let reason):
      Terminal.safeLine("Stack \(name) is skipped, because it is \(reason); a deploy by hand resumes it, and \(files)")
    case .stillFailed(let failure):
      Terminal.warn(
        "stack \(name) waits for a fix, or for --retry \(name): commit \(failure.commit): \(failure.reason)")
    case .delayed(let failure):
      Terminal.warn("stack \(name) is tried again later, or with --retry \(name): \(failure.reason)")
    case .refused(let kind, let reason):
      let advice = kind == .filesGone ? "; delete the stack, or deploy it by hand; \(files)" : ""
      Terminal.safeNote("error: stack \(name) is not deployed: \(reason)\(advice)")
      return stack.result(at: target, failure: FollowFailure(kind, at: target, reason))
    case .unchanged: return stack.result(at: target)
    case .deploy: break
    }
    return nil
  }
}
