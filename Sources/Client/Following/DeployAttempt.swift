import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Takes one stack to a commit. It reads, builds and rehearses the commit's export, and only then changes live files.
struct DeployAttempt {
  /// How far the attempt has come, which tells whether the commit has caused an error.
  private enum Stage { case reading, preparing, building, rehearsing, deploying }

  /// A deploy that the managers would accept.
  private struct Prepared {
    var request: DeployRequest
    let change: StackChange
    let mounts: [ChangedMount]
  }

  private struct SharedFiles: Error {
    let stack: String
    let paths: [String]
  }

  private let stack: FollowSite.Stack
  private let changed: Set<String>
  private let others: [FollowSite.Stack]
  private let job: FollowJob
  private var survey: StackSurvey
  private let site: FollowSite
  private var stage = Stage.preparing
  private var consent: Consent
  /// The paths in which a later commit may correct a failure.
  private var inputs: [String]

  /// - Parameter others: the other running stacks.
  init(
    of stack: FollowSite.Stack, changed: Set<String>, beside others: [FollowSite.Stack], _ job: FollowJob,
    _ survey: StackSurvey, _ site: FollowSite
  ) {
    self.stack = stack
    self.changed = changed
    self.others = others
    self.job = job
    self.survey = survey
    self.site = site
    consent = Consent(for: stack, isGiven: survey.options.forcedStack == stack.name, in: survey.git.checkout)
    inputs = [stack.source.directory.realPath]
    // After a reset, `HEAD` no longer shows that the commit changes a file which the owner has changed too.
    self.survey.tree.reopen(changed.intersection(survey.tree.drafts))
  }

  private var builder: ImageBuilder {
    var builder = ImageBuilder(client: site.client, options: site.settings)
    builder.isTrial = true
    return builder
  }

  /// `--deploy` skips the rehearsal only if that is what holds the stack back.
  private var rehearses: Bool {
    let isWaiting = [.waiting, .sharesFile].contains(stack.source.failure?.kind)
    return survey.options.rehearses && (!consent.isGiven || isWaiting)
  }

  /// - Returns: nil if the stack has passed.
  mutating func run() async throws -> FollowFailure? {
    do {
      try await judgeAndDeploy()
      return nil
    } catch let shared as SharedFiles {
      return FollowFailure(sharing: shared.paths, with: [shared.stack], at: job.target, in: survey.git.checkout)
    } catch {
      if error is CancellationError || (error as? WarrenError)?.code == .cancelled { throw error }
      var failure = FollowFailure(kind(of: error), at: job.target, WarrenError.message(of: error), inputs: inputs)
      failure.isOfReading = failure.kind == .failed && [.reading, .preparing].contains(stage)
      failure.isBeforeDeploy = stage != .deploying
      return failure
    }
  }

  private func kind(of error: any Error) -> FollowFailure.Kind {
    guard let error = error as? WarrenError else {
      return stage == .preparing && !(error is DocumentError) ? .outage : .failed
    }
    if error.reason == .needsConsent { return .waiting }
    if error.reason == .notRehearsed { return .notRehearsed }
    if error.reason == .outage || [.unavailable, .conflict].contains(error.code) { return .outage }
    return switch stage {
    case .reading, .deploying: .failed
    case .preparing: error.code == .invalidArgument ? .failed : .outage
    case .building, .rehearsing: [.failedPrecondition, .invalidArgument].contains(error.code) ? .failed : .outage
    }
  }

  private mutating func judgeAndDeploy() async throws {
    let exposed = try await site.exposedPaths(survey.access)
    let reader = CommitReader(stack.source, survey.tree, export: job.export, exposedPaths: exposed)
    let deployment = try await Deployment(site.client, site.settings)
    var prepared: Prepared
    do { prepared = try await prepare(with: reader, deployment) } catch {
      // A reason to wait comes first, because it may be the cause of the error.
      try consent.require()
      throw error
    }
    try consent.require()
    Terminal.safeLine("\(job.onlyJudges ? "Judging" : "Deploying") stack \(stack.name) at \(job.target.id)")
    let judgement =
      if let earlier = job.judgement(of: stack.name) { earlier } else {
        try await judge(prepared.request, prepared.mounts, reader, deployment)
      }
    if job.onlyJudges { return try job.record(judgement, of: stack.name) }
    prepared.request.images = judgement.images
    let rehearsal = judgement.rehearsal.map { OperationID($0) }
    try await deploy(prepared.request, prepared.change, prepared.mounts, after: rehearsal, deployment)
  }

  /// Goes on past each reason to wait, so that the owner sees them all at once.
  private mutating func prepare(with reader: CommitReader, _ deployment: Deployment) async throws -> Prepared {
    var set = try await read(with: reader)
    let change = StackChange(of: stack, to: set, changed: changed, beside: others, survey, export: job.export)
    set.overlay = survey.tree.overlay(changing: change.paths, from: job.export)
    let shared = change.shared.sorted(on: \.key)
    if !consent.isGiven, let other = shared.first(where: { !job.group.contains($0.key) }) {
      throw SharedFiles(stack: other.key, paths: other.value)
    }
    var request = try request(for: set, change)
    stage = .preparing
    try change.requireWholeFiles()
    let plan: ApplyPlan
    do { plan = try await deployment.preview(request) } catch let loss as WarrenError where loss.reason == .needsConsent
    {
      consent.reasons.insert(loss.message, at: 0)
      request.intent.mayLeaveData = true
      plan = try await deployment.preview(request)
    }
    try requireFeasible(plan)
    let mounts = ChangedMount.all(in: plan, of: set, changed: change.changed)
    _ = try await change.inspect(mounts, &consent, site)
    // A stack that waits for another has shown this already.
    if consent.isGiven ? stack.source.failure?.kind != .sharesFile : consent.hasReasons {
      consent.reasons += shared.map { other, paths in
        "--deploy changes \(paths.map(survey.git.checkout.name(of:)).abridgedList) for stack \(other) too"
      }
    }
    return Prepared(request: request, change: change, mounts: mounts)
  }

  private mutating func read(with reader: CommitReader) async throws -> DocumentSet {
    try await updateSubmodules(at: stack.source.inputs + (stack.source.failure?.inputs ?? []))
    stage = .reading
    reader.checkWrapperFiles(stack.wrapperFiles)
    var result = Result { [stack] in try reader.readStack(stack.name) }
    survey.tree.keepFiles(reader.untrackedFiles)
    let overlay = survey.tree.overlay(changing: survey.tree.pending.keys, from: job.export)
    result = result.map { set in
      var set = set
      set.overlay = overlay
      return set
    }
    let declared = try? result.get().inputs(in: stack.source.checkout)
    let used = declared ?? reader.paths
    inputs = declared ?? inputs + reader.paths
    consent.reasons += reader.doubts
    for (path, entry) in StackChange.submodules(at: used, in: survey.tree).sorted(on: \.key)
    where await !survey.git.isCheckedOut(path, at: entry) {
      let reason = reason(ofSubmodule: path)
      if consent.accepts(reason) { consent.obstacles.append(reason) } else { consent.reasons.append(reason) }
    }
    let set = try result.get()
    if let problem = set.sourceFiles.includedFiles.compactMap(survey.access.problem(with:)).first {
      throw WarrenError(.failedPrecondition, problem)
    }
    return set
  }

  private func reason(ofSubmodule path: String) -> String {
    "the submodule \(survey.git.checkout.name(of: path)) is not checked out as the commit has it"
  }

  private func updateSubmodules(at paths: [String]) async throws {
    for (path, entry) in StackChange.submodules(at: paths, in: survey.tree)
    where consent.accepts(reason(ofSubmodule: path)) {
      if await survey.git.isCheckedOut(path, at: entry) { continue }
      try await survey.git.stage([path: LiveTree.Change(new: entry)])
      try await survey.git.updateSubmodule(path)
    }
  }

  private func request(for set: DocumentSet, _ change: StackChange) throws -> DeployRequest {
    var request = DeployRequest(documents: set, ignoresUnsupported: stack.source.ignoresUnsupported, prunes: true)
    request.intent.builds = true
    request.intent.follows = true
    request.intent.commit = job.target.id
    // A container keeps a mounted file that was replaced, and few programs read their configuration again.
    for service in set.services {
      let mounts = set.mounts(of: service, in: stack.source.checkout)
      if change.changed.contains(where: { mounts.contains(where: $0.overlaps) }) {
        request.recreatedServices.insert(service.spec.name)
      }
    }
    try request.check()
    return request
  }

  /// Throws if the deploy would fail for now, because another stack's object is missing, or a node is away.
  private func requireFeasible(_ plan: ApplyPlan) throws(WarrenError) {
    let isAccepted = consent.isGiven && stack.source.failure?.kind == .outage
    let isNodeAway = !isAccepted && site.nodes.contains { $0.isWorker && $0.state != .ready }
    let kinds: [Finding.Kind] = [.missingExternal] + (isNodeAway ? [.unplaceable, .dataMissing] : [])
    guard let finding = plan.findings.first(where: { kinds.contains($0.kind) }) else { return }
    throw WarrenError(.failedPrecondition, finding.text, reason: .outage)
  }

  private mutating func judge(
    _ request: DeployRequest, _ mounts: [ChangedMount], _ reader: CommitReader, _ deployment: Deployment
  ) async throws -> FollowJob.Judgement {
    var request = request
    let set = request.documents
    try await site.pullNewImages(of: set, stack: stack.name)
    for path in StackChange.submodules(at: set.services.compactMap(\.build).flatMap(\.paths), in: survey.tree).keys {
      try await survey.git.exportSubmodule(path, to: "\(job.export)/\(survey.git.checkout.name(of: path))")
    }
    var services = set.services
    for index in services.indices { services[index].build?.relocate { reader.place(ofBuildInput: $0, in: job.export) } }
    try addUntrackedFiles(toContextsOf: services, of: set, exposed: reader.exposedPaths)
    stage = .building
    request.images = try await builder.build(services, site.nodes)
    guard rehearses else { return FollowJob.Judgement(images: request.images) }
    stage = .preparing
    let plan = try await deployment.preview(request)
    let changes = try Self.changes(of: mounts, in: set.overlay, on: site.node)
    stage = .rehearsing
    return FollowJob.Judgement(
      images: request.images, rehearsal: try await deployment.rehearse(plan, with: changes).rawValue)
  }

  /// - Parameter services: the services, with their builds in the export.
  private func addUntrackedFiles(toContextsOf services: [DeclaredService], of set: DocumentSet, exposed: [String])
    throws
  {
    let checkout = survey.git.checkout
    let contexts = Set(services.compactMap(\.build?.context).filter { $0.isWithin(job.export) })
    let own = Set(set.inputs(in: checkout.path)).subtracting(set.buildInputs(in: checkout.path))
    let foreign = others.flatMap { Set($0.source.inputs).subtracting($0.source.buildInputs) }
    let files = UntrackedFiles(tree: survey.tree, export: job.export, withheld: exposed + foreign + own)
    for context in contexts.map({ checkout.path + $0.dropFirst(job.export.count) }).sorted() {
      let left = try files.add(in: context).map(checkout.name(of:))
      if left.isEmpty { continue }
      Terminal.warn(
        "the build in \(context) does not get \(left.abridgedList), since a pass keeps .git, env files, mounted paths "
          + "and unreadable files from builds; if the image needs one, commit it or pass a build argument")
    }
  }

  private static func changes(of mounts: [ChangedMount], in overlay: FileOverlay, on node: NodeID) throws
    -> [MountChange]
  {
    guard mounts.reduce(0, { $0 + $1.size(in: overlay) }) <= MountChange.mostBytes,
      mounts.allSatisfy({ $0.paths.count <= FileSync.mostFiles })
    else {
      let limit = "\(ByteCount.text(Int64(MountChange.mostBytes))) or \(FileSync.mostFiles) files"
      throw WarrenError(
        .failedPrecondition, "the commit cannot be rehearsed, because it changes over \(limit) in mounts",
        reason: .notRehearsed)
    }
    return try mounts.map { try $0.change(in: overlay, on: node) }
  }

  private mutating func deploy(
    _ request: DeployRequest, _ change: StackChange, _ mounts: [ChangedMount], after rehearsal: OperationID?,
    _ deployment: Deployment
  ) async throws {
    stage = .preparing
    // Again, because an application may have saved a file during the build and the rehearsal.
    let inspection = try await change.inspect(mounts, &consent, site)
    try consent.require()
    let mounted = request.documents.inputs(in: stack.source.checkout) + others.flatMap(\.source.inputs)
    var files = FileSwitch(
      stack.name, of: change.paths, in: survey.tree, inspection, mounted: mounted + survey.access.writablePaths)
    files.deploy = try await site.currentDeploy(of: stack.name)?.number ?? 0
    files.copies = mounts.filter(\.isCopy)
    files.services = request.recreatedServices.sorted()
    var request = request
    request.documents.overlay = .none
    let judged = request.images
    var update: ClusterOperation?
    do {
      try await files.apply(from: job.export, survey.git)
      for copy in files.copies { try await copy.send(site.client, site.settings) }
      request.images = try await builder.accept(judged, of: request.documents.services, site.nodes)
      let plan = try await deployment.plan(request)
      let response: Warren_V1_ApplyServicesResponse
      if let rehearsal {
        let watched = try await deployment.commit(plan, after: rehearsal)
        response = watched.response
        update = watched.update
      } else {
        response = try await deployment.commit(plan)
      }
      stage = .deploying
      try update?.requireSuccess()
      var report = DeployReport(client: site.client, options: site.settings, waits: true, isText: true)
      try await report.finish(response, ofStack: stack.name)
    } catch {
      // If the managers do not answer, the next pass settles the files.
      let settlement = try? await site.settle(files, survey.git)
      if settlement?.wasStored == true { stage = .deploying }
      if settlement?.wasStored == false {
        await site.removeImages(Set(request.images.values).subtracting(judged.values))
      }
      // The managers have judged their rollback while the commit's files were still in place.
      guard settlement?.hasRecovered == true, let fault = update?.update?.fault, !fault.isEmpty else { throw error }
      throw WarrenError(
        .failedPrecondition,
        "in the deploy, \(fault); the stack was rolled back, and runs with its earlier files again; its data stays as "
          + "the failed containers have left it")
    }
    // Only now, because an old container writes to a file that it mounts by itself until it has stopped.
    try files.end(in: survey.git.checkout)
    try await builder.tag(request.images, of: request.documents.services, site.nodes)
  }
}
