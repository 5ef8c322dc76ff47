import ClientKit
import ClusterModel
import CommandKit
package import Deploying
import Foundation
import Manifests
import ProgramSupport
package import WarrenAPI
import WarrenProto

/// Deploys one stack of a pass, and records the outcome on the managers.
package struct FollowDeploy {
  private let checkout: Checkout
  private let options: FollowOptions
  private let site: FollowSite

  package init(_ checkout: Checkout, _ options: FollowOptions, _ client: WarrenClient) async throws {
    try checkout.requireOwner()
    self.checkout = checkout
    self.options = options
    site = try await FollowSite(checkout.path, client, options.client)
  }

  /// - Parameter deploy: performs the request as `stack deploy` does.
  /// - Throws: only if no outcome was recorded.
  package func run(stack name: String, deploy: (DeployRequest) async throws -> Void) async throws {
    let lock = try FileLock(checkout.deployLock)
    try await lock.take()
    var state = try await site.read()
    if let update = state.stacks.first(where: { $0.name == name && !$0.updateID.isEmpty })?.updateID {
      let operation = try await site.client.operation(update, site.settings.callOptions)
      _ = try await UpdateWait(site.client, site.settings).wait(for: operation)
      state = try await site.read()
    }
    let git = Git(checkout: checkout)
    let access = WriteAccess(owner: checkout.owner, writablePaths: state.writablePaths)
    var survey = try await StackSurvey(at: git.head(), git, access, options)
    guard let stack = state.stacks.first(where: { $0.name == name }),
      case .deploy(let changed) = await survey.step(for: stack)
    else { return }
    Terminal.safeLine("Deploying stack \(name) at \(survey.target.id)")
    let result = try await attempt(stack, changed: changed ?? survey.tracked, survey, deploy)
    try await site.record([result])
    if result.hasFailure {
      Terminal.safeNote("error: stack \(name): \(result.failure.reason)")
    } else {
      Terminal.safeLine("✓ Stack deployed: \(name)")
    }
    lock.release()
  }

  private func attempt(
    _ stack: FollowSite.Stack, changed: Set<String>, _ survey: StackSurvey,
    _ deploy: (DeployRequest) async throws -> Void
  ) async throws -> Warren_V1_FollowReport.Result {
    // Until the files have been read, a fix may be in any file below the project, or in one that was looked for.
    var inputs = [stack.source.directory.realPath]
    var mounted: Set<String> = []
    do {
      let set = try Self.read(stack) { inputs.append(URL(filePath: $0).standardized.path) }
      inputs = set.inputs(in: checkout.path)
      if let problem = set.sourceFiles.includedFiles.compactMap(survey.access.problem(with:)).first {
        return stack.result(at: survey.target, failure: (.writable, problem), inputs: inputs)
      }
      var request = DeployRequest(documents: set, ignoresUnsupported: stack.source.ignoresUnsupported, prunes: true)
      request.intent.builds = true
      request.intent.follows = true
      request.rehearses = options.rehearses && options.forcedStack != stack.name
      // A container keeps a mounted file that git has replaced, and few programs read their configuration again.
      for service in set.services {
        let mounts = set.mounts(of: service, in: checkout.path)
        let files = changed.filter { file in mounts.contains(where: file.overlaps) }
        if !files.isEmpty { request.recreatedServices.insert(service.spec.name) }
        mounted.formUnion(files)
      }
      try await pullNewImages(of: set, stack: stack.name)
      try await deploy(request)
      return stack.result(at: survey.target)
    } catch {
      if error is CancellationError || (error as? WarrenError)?.code == .cancelled { throw error }
      var reason = WarrenError.message(of: error).clipped(toBytes: 700)
      if !mounted.isEmpty {
        let files = mounted.map(checkout.name(of:)).abridged(to: 4)
        reason += "; the merge has already changed \(files), which its containers mount"
      }
      return stack.result(at: survey.target, failure: (Self.kind(of: error), reason), inputs: inputs)
    }
  }

  private static func kind(of error: any Error) -> FollowFailure.Kind {
    guard let error = error as? WarrenError else { return .failed }
    if error.reason == .notRehearsed { return .notRehearsed }
    return error.reason == .outage || [.unavailable, .conflict].contains(error.code) ? .outage : .failed
  }

  /// Reads the files that the administrator's deploy has read.
  private static func read(_ stack: FollowSite.Stack, noting note: @escaping (String) -> Void) throws -> DocumentSet {
    var reader = DocumentReader.system
    reader.watchReads(note)
    reader.projectDirectory = stack.source.directory
    reader.environmentFiles = stack.source.environmentFiles
    reader.profiles = stack.source.profiles
    let set = try reader.readStack(stack.name, from: try ApplyFiles.read(stack.source.composeFiles))
    let files = set.sourceFiles
    let lost = files.unsetVariables.subtracting(files.setVariables).intersection(stack.source.variables)
    guard lost.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "the last deploy had a value for \(lost.abridgedList), and this one has none; nothing was changed; "
          + "set it in .env or through --wrap, and deploy by hand")
    }
    return set
  }

  /// Pulls before anything is changed. A tag that does not exist then leaves the whole stack as it is, and the error's
  /// code tells it from a failure of the network.
  private func pullNewImages(of set: DocumentSet, stack: String) async throws {
    let deployed = try await site.client.allServices(stack: stack, site.settings.callOptions)
    let known = deployed.map(\.spec.task.container.image) + set.services.filter { $0.build != nil }.map(\.image)
    let new = set.services.filter { !known.contains($0.image) && $0.spec.task.container.options.pullPolicy != .never }
    if new.isEmpty { return }
    let inventory = await ImageInventory(of: site.nodes, site.client)
    let tasks = try await site.client.allTasks(of: deployed, currentOnly: true, site.settings.callOptions)
    for service in new.distinct(by: \.image) where inventory.copies(of: service.image).isEmpty {
      let homes = tasks.filter { $0.serviceName == service.spec.name }.map { NodeID($0.nodeID) }
      let node = site.nodes.readyWorkers.map(\.id).first(where: homes.contains) ?? site.node
      do {
        try await site.client.pull(service.image, on: [node], for: [], isQuiet: false, site.settings)
      } catch let error as WarrenError where [.resourceExhausted, .deadlineExceeded].contains(error.code) {
        throw WarrenError(error.code, error.message, reason: .outage)
      }
    }
  }
}
