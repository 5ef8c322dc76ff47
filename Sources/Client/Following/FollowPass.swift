import ClientKit
import ClusterModel
import CommandKit
import Foundation
package import WarrenAPI
import WarrenProto

/// One pass over a checkout: fetches, merges, and deploys the stacks whose files have changed. Each step leaves a state
/// from which the next pass completes the work.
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
    site = try await FollowSite(checkout.path, client, options.client)
    self.options = options.inheriting(from: site.follower)
  }

  package func run() async throws {
    let lock = try FileLock(checkout.passLock)
    guard lock.tryToTake() else {
      throw WarrenError(.conflict, "another pass over \(checkout.path) is under way; wait for it")
    }
    // A merge must not change the files under a deploy that a killed pass has left running.
    try await FileLock(checkout.deployLock).take()
    let (stacks, writablePaths) = try await site.read()
    if let name = options.forcedStack, !stacks.contains(where: { $0.name == name }) {
      throw WarrenError(
        .notFound, "stack \(name.quoted) was not deployed from \(checkout.path); see: warren stack list")
    }
    let access = WriteAccess(owner: checkout.owner, writablePaths: writablePaths)
    var survey = try await StackSurvey(at: update(access), git, access, options)
    var results: [Warren_V1_FollowReport.Result] = []
    var due: [FollowSite.Stack] = []
    var failed: [String] = []
    for stack in stacks {
      switch await survey.step(for: stack) {
      case .held(let reason):
        Terminal.safeLine("Stack \(stack.name) is skipped, because it is \(reason); a deploy by hand resumes it")
      case .stillFailed(let failure):
        Terminal.warn(
          "stack \(stack.name) waits for a fix, or for --deploy \(stack.name): commit \(failure.commit): \(failure.reason)"
        )
      case .refused(let kind, let reason):
        Terminal.safeNote("error: stack \(stack.name) is not deployed: \(reason)")
        results.append(stack.result(at: survey.target, failure: (kind, reason)))
        failed.append(stack.name)
      case .unchanged: results.append(stack.result(at: survey.target))
      case .deploy: due.append(stack)
      }
    }
    if case let files = survey.newProjects(beside: stacks), !files.isEmpty {
      Terminal.notes(["no stack follows \(files.abridgedList); to follow one, deploy it once by hand, on this machine"])
    }
    if isDryRun {
      for stack in due { Terminal.safeLine("Would deploy stack \(stack.name)") }
    } else {
      try await site.record(results)
      failed += try await deploy(due, at: survey.target)
    }
    lock.release()
    guard failed.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "commit \(survey.target.id) does not run in \(failed.abridgedList); the errors above say why")
    }
    if due.isEmpty { Terminal.safeLine("Nothing to deploy at \(survey.target.id) \(survey.target.subject)") }
  }

  /// Fetches and merges, and returns the commit to deploy. A dry run only fetches.
  private func update(_ access: WriteAccess) async throws -> Git.Commit {
    var isFetching = false
    do {
      if let problem = access.problem(withGitDirectory: checkout.gitDirectory) {
        throw WarrenError(.failedPrecondition, "\(checkout.path) is not followed: \(problem)")
      }
      isFetching = true
      let target = try await git.fetch()
      isFetching = false
      let commits = try await git.commits(upTo: target)
      if !isDryRun, !commits.isEmpty { try await git.merge(target) }
      for commit in commits {
        Terminal.safeLine("\(isDryRun ? "Would merge" : "Merged") \(commit.id) \(commit.subject)")
      }
      try await git.requireCurrentSubmodules()
      return target
    } catch let error as WarrenError where !isDryRun {
      let report = Warren_V1_FollowReport.with {
        $0.problem = error.message
        $0.fetchFailed = isFetching
      }
      try await site.record(.report(report))
      throw error
    }
  }

  /// - Returns: the names of the stacks that have failed.
  private func deploy(_ stacks: [FollowSite.Stack], at commit: Git.Commit) async throws -> [String] {
    if stacks.isEmpty { return [] }
    for stack in stacks where try await !runDeploy(of: stack) {
      let program = options.wrapper == nil ? "its deploy" : "the command of --wrap"
      let reason = "\(program) ended without a result; see the output of the pass"
      Terminal.safeNote("error: stack \(stack.name) is not deployed: \(reason)")
      try await site.record([stack.result(at: commit, failure: (.outage, reason))])
    }
    let behind = try await site.read().stacks.filter { $0.source.failure != nil }.map(\.name)
    return stacks.map(\.name).filter(behind.contains)
  }

  /// Runs `FollowDeploy` in the project's directory, under the wrapper. That gets one word, the path of a script,
  /// because `sops exec-env` takes a command line, and `op run` a program with its arguments.
  /// - Returns: whether the deploy has recorded its result. A wrapper's exit status does not prove that.
  private func runDeploy(of stack: FollowSite.Stack) async throws -> Bool {
    try await LocalProgram.withTemporaryDirectory(in: checkout.gitDirectory) { directory in
      let script = "\(directory)/deploy"
      let command = (options.command(for: checkout.path) + ["--only=\(stack.name)"]).map(\.shellWord)
      let text = "#!/bin/sh\n\(command.joined(separator: " ")) && rm \(script.shellWord)\n"
      guard
        FileManager.default.createFile(
          atPath: script, contents: Data(text.utf8), attributes: [.posixPermissions: 0o700])
      else { throw WarrenError(.failedPrecondition, "cannot write \(script); check its disk") }
      let line = "cd \(stack.source.directory.shellWord) || exit\n\(options.wrapper ?? "sh") \(script.shellWord)"
      try? await LocalProgram.run("sh", ["-c", line], to: "deploy stack \(stack.name)")
      return !FileManager.default.fileExists(atPath: script)
    }
  }
}
