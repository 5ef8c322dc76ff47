import ClusterModel
import CommandKit
import Foundation
import ProgramSupport
import WarrenProto

/// The part of a pass that changes something: its deploys, and the files that belong to none of them.
struct PassWork {
  private let survey: StackSurvey
  private let site: FollowSite
  /// Nil until the commit has been exported. Most passes never need that.
  private var job: FollowJob?

  init(_ survey: StackSurvey, _ site: FollowSite) {
    self.survey = survey
    self.site = site
  }

  private var checkout: Checkout { survey.git.checkout }

  func removeExport() {
    if let job { try? FileManager.default.removeItem(atPath: job.directory) }
  }

  /// - Returns: the names of the stacks that have failed.
  mutating func deploy(_ due: [FollowSite.Stack], among stacks: [FollowSite.Stack]) async throws -> [String] {
    if due.isEmpty { return [] }
    let forced = due.filter { $0.name == survey.options.forcedStack }
    let running = stacks.filter { $0.hold.isEmpty && $0.name != forced.first?.name }
    let groups = StackGroups.groups(of: running, changing: survey.tree.pending.keys)
    for group in forced.map({ StackGroups.Group(stacks: [$0]) }) + groups {
      let members = group.stacks.filter { stack in due.contains { $0.name == stack.name } }
      let behind = group.stacks.map(\.name).filter { !members.map(\.name).contains($0) }
      if behind.isEmpty { try await deploy(group) } else { try await hold(members, of: group, for: behind) }
    }
    let failures = try await site.read().stacks.indexed(by: \.name).compactMapValues(\.source.failure)
    return due.filter { stack in
      guard let failure = failures[stack.name] else { return false }
      let isRequested = [survey.options.forcedStack, survey.options.retriedStack].contains(stack.name)
      return isRequested || !failure.isOfReading || failure != stack.source.failure
    }
    .map(\.name)
  }

  /// Writes the files that no stack holds back, such as those of a new project.
  /// - Returns: whether the checkout now has all files of the commit.
  mutating func writeOtherFiles() async throws -> Bool {
    var tree = survey.tree.pending.isEmpty ? survey.tree : try await LiveTree(at: survey.target, survey.git)
    if tree.pending.isEmpty, survey.options.forcedStack == nil { return true }
    let (stacks, writablePaths) = try await site.read()
    let access = WriteAccess(owner: checkout.owner, writablePaths: writablePaths)
    var behind = stacks.filter { !$0.hold.isEmpty || $0.source.failure != nil || $0.source.commit != survey.target.id }
    // The owner wants the files of a stack that only a deploy by hand can take further.
    let forced = behind.first {
      $0.name == survey.options.forcedStack && (!$0.hold.isEmpty || $0.source.failure?.kind == .filesGone)
    }
    behind.removeAll { $0.name == forced?.name }
    var rolledBack: Set<String> = []
    if let forced, forced.source.wasRolledBack {
      let changed = await survey.git.paths(changedFrom: forced.deployedCommit, to: survey.target.id) ?? []
      rolledBack = changed.filter(forced.uses)
      _ = try await exported()
      if !rolledBack.isEmpty { try await tree.reopen(rolledBack, ifAsIn: forced.deployedCommit) }
    }
    var paths = Set(tree.pending.keys.filter { path in !behind.contains { $0.claims(path) } })
    if !paths.isEmpty {
      let export = try await exported().export
      let inspection = try await tree.inspect(paths, from: export, writer: access.writer(of:))
      for obstacle in inspection.obstacles where !obstacle.yieldsToConsent || forced?.claims(obstacle.path) != true {
        Terminal.warn("\(obstacle.reason); it stays as it is")
        paths = paths.filter { !$0.overlaps(path: obstacle.path) }
      }
      let mounted = stacks.flatMap(\.source.inputs) + access.writablePaths
      var files = FileSwitch(FileSwitch.otherFiles, of: paths, in: tree, inspection, mounted: mounted)
      do { try await files.apply(from: export, survey.git) } catch {
        _ = try? await site.settle(files, survey.git)
        throw error
      }
      try files.end(in: checkout)
    }
    let left = Set(tree.pending.keys).subtracting(paths)
    if let forced { try await finishFiles(of: forced, rolledBack: rolledBack, lacking: left.filter(forced.uses)) }
    return left.isEmpty
  }

  /// Ends `--deploy` for a stack that only gets its files.
  /// - Parameter rolledBack: the paths that a rollback with data may have taken back, also in copies on other nodes.
  private func finishFiles(of stack: FollowSite.Stack, rolledBack: Set<String>, lacking: Set<String>) async throws {
    guard lacking.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "stack \(stack.name) still lacks the commit's \(lacking.map(checkout.name(of:)).abridgedList); a warning above "
          + "says why, or another stack that has not passed holds that back; see: warren stack list")
    }
    if !rolledBack.isEmpty, site.nodes.count > 1 {
      do { try await site.send(rolledBack, toCopiesOf: stack) } catch {
        return Terminal.warn(
          "the checkout has the commit's files for stack \(stack.name), but its copies on other nodes may not: "
            + "\(WarrenError.message(of: error)); deploy it by hand, with --use-local for a directory of configuration")
      }
    }
    Terminal.safeLine("✓ Stack \(stack.name) has the commit's files; deploy it by hand")
  }

  /// Judges every stack of a group before the first of them is deployed.
  private mutating func deploy(_ group: StackGroups.Group) async throws {
    var job = try await exported()
    job.group = group.stacks.map(\.name)
    // A stack that has failed by itself comes first, since it is likely to save the others their rehearsals.
    let hasFailed = { (stack: FollowSite.Stack) in stack.source.failure.map { $0.kind != .sharesFile } ?? false }
    let stacks = group.stacks.filter(hasFailed) + group.stacks.filter { !hasFailed($0) }
    job.onlyJudges = true
    for stack in stacks where stacks.count > 1 {
      try await run(job, for: stack)
      if job.judgement(of: stack.name) != nil { continue }
      return try await hold(stacks.filter { $0.name != stack.name }, of: group, for: [stack.name])
    }
    job.onlyJudges = false
    for (index, stack) in stacks.enumerated() {
      try await run(job, for: stack)
      let rest = Array(stacks.dropFirst(index + 1))
      guard !rest.isEmpty, try await site.read().stacks.first(where: { $0.name == stack.name })?.source.failure != nil
      else { continue }
      return try await hold(rest, of: group, for: [stack.name])
    }
  }

  private func hold(_ stacks: [FollowSite.Stack], of group: StackGroups.Group, for others: [String]) async throws {
    for stack in stacks {
      let failure = FollowFailure(
        sharing: group.paths.filter(stack.uses), with: others, at: survey.target, in: checkout)
      try await refuse(stack, failure)
    }
  }

  private func run(_ job: FollowJob, for stack: FollowSite.Stack) async throws {
    let exposed = stack.wrapperFiles.isEmpty ? [] : try await site.exposedPaths(survey.access)
    if try await job.run(for: stack, survey, exposed: exposed) { return }
    let program = survey.options.wrapper(of: stack.name) == nil ? "its deploy" : "the command of --wrap"
    let reason = "\(program) ended without a result; see the output of the pass"
    try await refuse(stack, FollowFailure(.outage, at: survey.target, reason))
    // It may have been killed with its files half changed.
    for change in try FileSwitch.unsettled(in: checkout) where change.name == stack.name {
      _ = try? await site.settle(change, survey.git)
    }
  }

  private func refuse(_ stack: FollowSite.Stack, _ failure: FollowFailure) async throws {
    Terminal.safeNote("error: stack \(stack.name) is not deployed: \(failure.reason)")
    try await site.record([stack.result(at: survey.target, failure: failure)])
  }

  private mutating func exported() async throws -> FollowJob {
    if let job { return job }
    let job = FollowJob(target: survey.target, directory: "\(checkout.passDirectory)/\(UUID())")
    self.job = job
    do {
      try FileSwitch.makePrivateDirectory(job.directory)
      try await survey.git.export(job.target, to: job.export)
    } catch {
      try await site.record(.report(.with { $0.problem = WarrenError.message(of: error) }))
      throw error
    }
    return job
  }
}
