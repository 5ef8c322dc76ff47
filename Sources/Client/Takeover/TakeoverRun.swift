package import ClientKit
import ClusterModel
import CommandKit
package import Deploying
import ProgramSupport
package import WarrenAPI

/// Moves Compose projects and plain containers from Docker to the node on the same machine.
///
/// The stacks are sorted into groups that share a network or a volume, and every group is planned before anything
/// changes. Then `TakeoverSwitch` moves one group after the other, and `TakeoverUndo` takes a group back. See
/// docs/design/takeover.md.
package struct TakeoverRun {
  let site: TakeoverSite
  /// The client settings for waiting. Their timeout limits how long the services may take to become healthy.
  let waitOptions: ClientSettings
  let isDryRun: Bool
  let acceptsDifferences: Bool
  /// The flag that sets `acceptsDifferences`, for messages.
  let acceptFlag: String

  package init(
    site: TakeoverSite, waitOptions: ClientSettings, isDryRun: Bool, acceptsDifferences: Bool, acceptFlag: String
  ) {
    self.site = site
    self.waitOptions = waitOptions
    self.isDryRun = isDryRun
    self.acceptsDifferences = acceptsDifferences
    self.acceptFlag = acceptFlag
  }

  /// Takes over one project whose files the user has named, for `--from-docker`.
  /// - Returns: false if Warren already runs the project, so that an ordinary deploy should follow.
  package static func run(
    project request: DeployRequest, _ client: WarrenClient, _ options: ClientSettings, waitOptions: ClientSettings
  ) async throws -> Bool {
    let takeover = TakeoverRun(
      site: try await TakeoverSite(client, options), waitOptions: waitOptions, isDryRun: request.isDryRun,
      acceptsDifferences: request.ignoresUnsupported, acceptFlag: "--ignore-unsupported")
    let source = ProjectSource(request: request, startsIdleProject: true)
    return try await takeover.run(
      choosing: { _ in [source.stack] },
      reading: { group, server in
        try requireAlone(source.stack, in: group)
        return [source.readAsItsOwner(in: server)]
      })
  }

  private static func requireAlone(_ stack: String, in group: DockerServer.Group) throws {
    let others = group.stacks.filter { $0 != stack }
    guard others.isEmpty else {
      let reasons = group.reasons.isEmpty ? "" : ", because \(group.reasons.joined(separator: ", "))"
      throw WarrenError(
        .failedPrecondition,
        "\(stack) has to move together with \(others.joined(separator: ", "))\(reasons); nothing was changed; "
          + "run 'warren takeover \(stack)'")
    }
  }

  /// - Parameters:
  ///   - choose: names the stacks to move.
  ///   - read: finds the files of a group's stacks.
  /// - Returns: false if Warren already runs all of the stacks.
  package func run(
    choosing choose: (DockerServer) throws -> [String],
    reading read: (DockerServer.Group, DockerServer) throws -> [ProjectSource]
  ) async throws -> Bool {
    try await site.exclusively { flag in
      let server = try await survey()
      let named = try choose(server)
      try await settleUnfinished(among: named)
      let moves = try await plan(named, reading: read, flag)
      let registries = await RegistryAccess(info: server.info, images: server.containers.map(\.image))
      present(registries)
      try requireFeasible(moves.map(\.plan.findings))
      if !isDryRun { try await registries.write(on: .local) }
      for move in moves where !isDryRun {
        var change = try await TakeoverSwitch(move.plan, move.record, at: site, flag: flag, waitOptions: waitOptions)
        try await change.run()
      }
      return !moves.isEmpty
    }
  }

  /// Returns the plan of each group that still has to move, with its new or resumed record.
  private func plan(
    _ stacks: [String], reading read: (DockerServer.Group, DockerServer) throws -> [ProjectSource],
    _ flag: InterruptFlag
  ) async throws -> [(plan: TakeoverPlan, record: TakeoverRecord)] {
    let server = try await survey()
    let unfinished = try await site.records.unfinished()
    let tasks = server.groups(of: stacks).flatMap(\.stacks).flatMap(server.containers(of:))
    if let stack = tasks.compactMap(\.swarmStack).first { throw DockerServer.refusal(ofSwarmStack: stack) }
    var pending = stacks
    for stack in server.groups(of: stacks).flatMap(\.stacks) where !unfinished.flatMap(\.stacks).contains(stack) {
      if try await isDone(stack, in: server) { pending.removeAll { $0 == stack } }
    }
    var planner = TakeoverPlanner(site, flag: flag)
    var moves: [(plan: TakeoverPlan, record: TakeoverRecord)] = []
    for var group in server.groups(of: pending) {
      let earlier = unfinished.first { !Set($0.stacks).isDisjoint(with: group.stacks) }
      if let earlier { group = DockerServer.Group(stacks: earlier.stacks) }
      if moves.contains(where: { $0.record.stacks == group.stacks }) { continue }
      do {
        var plan = try await planner.plan(try read(group, server), in: server, after: earlier)
        plan.findings.warnings.removeAll(where: moves.flatMap(\.plan.findings.warnings).contains)
        if earlier?.hasDeployed != true || isDryRun { try present(plan, of: group) }
        if earlier != nil { try requireFeasible([plan.findings]) }
        moves.append((plan, earlier ?? TakeoverRecord(stacks: group.stacks)))
      } catch {
        try await giveUp(resuming: earlier)
        throw error
      }
    }
    return moves
  }

  /// Reads Docker's state. Containers that an unfinished takeover stopped are reported in their earlier state.
  private func survey() async throws -> DockerServer {
    var server = try await site.docker.server()
    let recorded = try await site.records.unfinished().flatMap(\.containers).indexed(by: \.id)
    for (index, container) in server.containers.enumerated() {
      guard let found = recorded[container.id] else { continue }
      server.containers[index].isRunning = found.wasRunning
      server.containers[index].restartPolicy = found.restartPolicy
      server.containers[index].health = found.health ?? .unknown
    }
    return server
  }

  /// Undoes each unfinished takeover of these stacks that cannot be resumed.
  func settleUnfinished(among stacks: [String]) async throws {
    for record in try await site.records.unfinished() where !Set(record.stacks).isDisjoint(with: stacks) {
      // Docker's group is in its record, but Swarm's stacks need their files, so the command must name all of them.
      let hasSameOrigin = (record.swarm == nil) == (site.swarm == nil)
      guard hasSameOrigin, record.swarm == nil || Set(record.stacks) == Set(stacks) else {
        throw WarrenError(
          .failedPrecondition,
          "the takeover of \(record.title) from \(record.origin) has not finished; nothing was changed; "
            + "resume it with '\(record.resumeCommand)', or go back with '\(record.undoCommand)'")
      }
      let restarted = record.hasDeployed ? try await site.restartedContainers(since: record) : []
      if ![.undoing, .restarting].contains(record.stage), restarted.isEmpty {
        Terminal.notes(["an earlier takeover of \(record.title) was interrupted; this one resumes it"])
      } else if isDryRun {
        Terminal.notes(["an earlier takeover of \(record.title) has to be undone first, which this would do"])
      } else {
        try await undoEarlier(record)
      }
    }
  }

  /// Undoes an earlier takeover whose plan now fails, rather than leave Docker's containers stopped. After its deploy
  /// Warren may be serving, so the owner decides.
  func giveUp(resuming earlier: TakeoverRecord?) async throws {
    guard let earlier, !isDryRun else { return }
    guard earlier.hasDeployed else { return try await undoEarlier(earlier) }
    Terminal.warn(
      "\(earlier.origin)'s containers are stopped, and Warren may not run all; '\(earlier.undoCommand)' goes back")
  }

  private func undoEarlier(_ record: TakeoverRecord) async throws {
    var undo = TakeoverUndo(record, at: site)
    Terminal.notes(["the earlier takeover of \(record.title) has been undone: \(try await undo.run())"])
  }

  /// Whether Warren already runs the stack. Throws if Docker runs it too, or has data that Warren lacks.
  private func isDone(_ stack: String, in server: DockerServer) async throws -> Bool {
    let specs = try await site.services(of: [stack]).map { try ServiceSpec(wire: $0.spec) }
    if specs.isEmpty { return false }
    let containers = server.containers(of: stack)
    let active = containers.filter(\.isActive).map(\.name).joined(separator: " ")
    let own = try await DockerGuard.volumesWithData(on: site.node, site.client, site.options)
    let counterparts = containers.filter { specs.map(\.name).contains($0.serviceName) }
    let mounted = counterparts.flatMap(\.mounts).compactMap(\.volume)
    let leftBehind = Set(mounted + specs.flatMap(\.task.namedVolumes).map(\.source)).sorted().compactMap(server.volume)
      .filter { volume in volume.mayHaveData && !own.contains { $0.isCopy(of: volume) } }
    if active.isEmpty, leftBehind.isEmpty {
      Terminal.notes(["Warren runs \(stack) already, so nothing is taken from Docker"])
      return true
    }
    let keep = active.isEmpty ? "leave it as it is" : DockerClient.adviceToStop(active)
    let conflict =
      active.isEmpty ? "has data in the volume \(leftBehind.map(\.name).joined(separator: ", "))" : "runs \(active)"
    throw WarrenError(
      .failedPrecondition,
      "Warren runs \(stack) already, and Docker \(conflict); nothing was changed; to keep Warren's data, \(keep); "
        + "to replace it with Docker's, run 'warren stack delete --volumes \(stack)' first")
  }

  func present(_ plan: TakeoverPlan, of group: DockerServer.Group) throws {
    let title = group.stacks.joined(separator: ", ")
    if plan.swarm == nil, plan.containers.isEmpty, plan.volumes.isEmpty, plan.findings.obstacles.isEmpty,
      plan.findings.differences.isEmpty
    {
      let projects = Set(plan.server.containers.compactMap(\.project)).sorted()
      let hint =
        projects.isEmpty ? "leave --from-docker out" : "name one of \(projects.joined(separator: ", ")) with -p"
      throw WarrenError(.notFound, "Docker has no container and no volume of project \(title); \(hint)")
    }
    let show = isDryRun ? Terminal.safeLine : Terminal.safeNote
    for reason in group.reasons { show("\(reason), so they move together.") }
    show("Taking over \(title) from \(plan.swarm == nil ? "Docker" : "Swarm")\(isDryRun ? " would" : ""):")
    for line in plan.lines { show("  \(line)") }
    let accepted = acceptsDifferences ? plan.findings.differences + plan.findings.addresses : []
    Terminal.warnings(plan.findings.warnings.distinct(by: \.self) + accepted)
  }

  private func present(_ registries: RegistryAccess) {
    let show = isDryRun ? Terminal.safeLine : Terminal.safeNote
    if !registries.lines.isEmpty { show("Reaching registries as Docker does\(isDryRun ? " would" : ""):") }
    for line in registries.lines { show("  \(line)") }
    if !registries.files.isEmpty, site.nodes.count > 1 {
      Terminal.notes(["the other nodes need these files too: \(registries.files.map(\.path).joined(separator: ", "))"])
    }
    Terminal.warnings(registries.advice)
  }

  func requireFeasible(_ all: [TakeoverFindings]) throws {
    let differences = acceptsDifferences ? [] : all.flatMap(\.differences)
    let addresses = acceptsDifferences ? [] : all.flatMap(\.addresses)
    let obstacles = all.flatMap(\.obstacles).distinct(by: \.self)
    if differences.isEmpty, addresses.isEmpty, obstacles.isEmpty { return }
    for line in differences + addresses + obstacles { Terminal.safeNote("error: \(line)") }
    let deploy = site.swarm == nil ? "\(DockerClient.composeCommand) up -d" : "docker stack deploy"
    let hint =
      site.swarm == nil
      ? "values from your shell belong in .env, since sudo drops them"
      : "export the variables that 'docker stack deploy' had; unlike that command, Warren also reads .env"
    let change =
      differences.isEmpty
      ? "change those settings and have Docker apply them, as with '\(deploy)'"
      : "make the files say what Docker runs (\(hint))"
    let remedy = "\(change), or accept the differences with \(acceptFlag)"
    throw WarrenError(
      .failedPrecondition, "nothing was changed; " + (obstacles.isEmpty ? remedy : "correct that, and try again"))
  }
}
