import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import WarrenAPI
import WarrenProto

extension FollowSite {
  struct Settlement {
    /// Whether the managers have stored the deploy, even if they have rolled it back since.
    var wasStored: Bool
    /// Whether services have started again with their earlier files, and are ready.
    var hasRecovered = false
  }

  func currentDeploy(of stack: String) async throws -> Warren_V1_StackDeploy? {
    do { return try await client.stack(stack, settings.callOptions).deploys.first } catch let error as WarrenError
      where error.code == .notFound
    {
      return nil
    }
  }

  /// Ends a switch whose deploy has failed or was killed, so that the live files are those of the stored deploy.
  @discardableResult
  func settle(_ change: FileSwitch, _ git: Git) async throws -> Settlement {
    let isOfStack = change.name != FileSwitch.otherFiles
    let stack = isOfStack ? try await stackAfterUpdate(change.name) : nil
    let current = stack == nil ? nil : try await currentDeploy(of: change.name)
    var result = Settlement(wasStored: current.map { $0.number != change.deploy } ?? false)
    if change.hasBegun, !result.wasStored || current?.restores == change.deploy {
      try await change.undo(git)
      if isOfStack { Terminal.notes(["stack \(change.name) has its earlier files again"]) }
      if let stack {
        for copy in change.copies { try await copy.send(client, settings) }
        result.hasRecovered = try await restart(change.services, of: stack)
      }
    }
    try change.end(in: git.checkout)
    return result
  }

  /// Gives the stack's copies on other nodes the checkout's version of these paths. A deploy by hand would take what a
  /// rollback has restored there for the application's changes, and keep it.
  func send(_ paths: Set<String>, toCopiesOf stack: Stack) async throws {
    let set = try CommitReader.read(stack.name, from: stack.source) { try ApplyFiles.bytes(of: $0) }
    var request = DeployRequest(documents: set, ignoresUnsupported: stack.source.ignoresUnsupported)
    request.intent.builds = true
    let plan = try await Deployment(client, settings).preview(request)
    for mount in ChangedMount.all(in: plan, of: set, changed: paths) { try await mount.send(client, settings) }
  }

  /// Waits for the operation that rehearses or watches a deploy of the stack. A killed pass leaves it running.
  func stackAfterUpdate(_ name: String) async throws -> Stack? {
    guard let stack = try await read().stacks.first(where: { $0.name == name }) else { return nil }
    if stack.updateID.isEmpty { return stack }
    _ = try await UpdateWait(client, settings).wait(for: client.operation(stack.updateID, settings.callOptions))
    return try await read().stacks.first { $0.name == name }
  }

  /// A container that has started meanwhile, as those of a rollback have, has read the files that were undone.
  /// - Returns: whether there was a service to restart, and all services of the stack are ready.
  private func restart(_ services: [String], of stack: Stack) async throws -> Bool {
    guard stack.hold.isEmpty, !services.isEmpty else { return false }
    let all = try await client.allServices(stack: stack.name, settings.callOptions).map(ClusterService.init(wire:))
    // A job, such as a migration, must not run again.
    let jobs = Set(all.flatMap(\.spec.startsAfterCompletion))
    let servers = all.filter { !$0.control.isStopped && $0.spec.schedule == nil && !jobs.contains($0.spec.name) }
    let users = servers.filter { services.contains($0.spec.name) }
    if users.isEmpty { return false }
    do {
      try await ServiceControlCall(client: client, options: settings, waits: false)
        .run(.restart, on: users.map(\.spec.name))
      // The undone files have paused these rollouts.
      for service in users where service.rollout?.isPausedByFailure == true {
        _ = try await client.changeRollout(service.spec.name, .resume(true), settings.callOptions)
      }
      let current = try await client.allServices(stack: stack.name, settings.callOptions)
      let names = servers.map(\.spec.name)
      try await VerdictWait(for: current.filter { names.contains($0.spec.name) }, client, settings).wait()
      return true
    } catch let error as WarrenError where error.code != .cancelled {
      Terminal.warn(error.message)
      return false
    }
  }
}
