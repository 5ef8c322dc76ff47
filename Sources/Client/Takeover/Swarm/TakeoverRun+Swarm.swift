import ClusterModel
import CommandKit
import ProgramSupport
import WarrenAPI
import WarrenProto

extension TakeoverRun {
  /// Moves stacks from the site's Swarm as one group, and says whether Swarm can go.
  package func run(swarm sources: [ProjectSource]) async throws {
    guard let swarm = site.swarm else { return }
    try await site.exclusively { flag in
      try await settleUnfinished(among: sources.map(\.stack))
      let earlier = try await site.records.unfinished().first { !Set($0.stacks).isDisjoint(with: sources.map(\.stack)) }
      var state = try await swarm.state()
      // The services that an interrupted takeover has stopped count in their earlier state.
      for (index, live) in state.services.enumerated() where live.spec.isChangedByTakeover {
        state.services[index] = earlier?.swarm?.services.first { $0.name == live.name } ?? live
      }
      let pending = earlier == nil ? try await pending(among: sources, in: state) : sources
      if !pending.isEmpty { try await move(pending, in: state, after: earlier, flag) }
    }
    let answer = try await SwarmRemoval(site: site, moved: sources, isDryRun: isDryRun).answer(for: swarm.state())
    answer.forEach(isDryRun ? Terminal.safeLine : Terminal.safeNote)
  }

  private func move(
    _ sources: [ProjectSource], in state: SwarmState, after earlier: TakeoverRecord?, _ flag: InterruptFlag
  ) async throws {
    var record = earlier ?? TakeoverRecord(stacks: sources.map(\.stack))
    let arguments = sources.flatMap { source in
      ["--swarm", source.stack]
        + source.request.documents.sourceFiles.composeFiles.flatMap { ["-c", "\(source.stack)=\($0)"] }
    }
    record.swarm =
      record.swarm ?? SwarmRecord(command: "warren takeover \(arguments.map(\.shellWord).joined(separator: " "))")
    let plan: TakeoverPlan
    do {
      var planner = TakeoverPlanner(site, flag: flag)
      plan = try await planner.plan(sources, in: state, after: record)
      if earlier?.hasDeployed != true || isDryRun { try present(plan, of: DockerServer.Group(stacks: record.stacks)) }
      try requireFeasible([plan.findings])
    } catch {
      try await giveUp(resuming: earlier)
      throw error
    }
    if isDryRun { return }
    var change = try await TakeoverSwitch(plan, record, at: site, flag: flag, waitOptions: waitOptions)
    try await change.run()
  }

  /// The stacks that Warren does not run yet. Throws for one that Swarm lacks, or that both run.
  private func pending(among sources: [ProjectSource], in state: SwarmState) async throws -> [ProjectSource] {
    let deployed = Set(try await site.services(of: sources.map(\.stack)).compactMap(\.stack))
    return try sources.filter { source in
      let stack = source.stack
      let services = state.services.filter { $0.stack == stack }
      guard deployed.contains(stack) else {
        if !services.isEmpty { return true }
        let known = Set(state.services.compactMap(\.stack)).sorted()
        throw WarrenError(
          .notFound,
          "Swarm has no stack \(stack.quoted)\(known.isEmpty ? "" : ", only \(known.abridgedList)"); "
            + "if only its volumes are left, 'warren stack deploy' prints the commands that copy them")
      }
      guard services.allSatisfy({ $0.spec.isChangedByTakeover || $0.isLeftAlone && !$0.isActive }) else {
        throw WarrenError(
          .failedPrecondition,
          "Warren runs \(stack) already, and Swarm has it too; nothing was changed; to keep Warren's data, "
            + "stop Swarm's services; to replace it with Swarm's, "
            + "run 'warren stack delete --volumes \(stack)' first")
      }
      Terminal.notes(["Warren runs \(stack) already, so nothing is taken from Swarm"])
      return false
    }
  }
}
