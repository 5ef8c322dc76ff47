import ClusterModel
import Deploying
import Manifests
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Answers the question that ends a takeover from Swarm: can Swarm, and Docker with it, be removed from the nodes?
struct SwarmRemoval {
  let site: TakeoverSite
  /// The stacks of this run, which a dry run counts as moved.
  let moved: [ProjectSource]
  let isDryRun: Bool

  func answer(for state: SwarmState) async throws -> [String] {
    let question = isDryRun ? "Could Swarm go afterwards?" : "Can Swarm go?"
    let reasons = try await reasons(in: state)
    guard reasons.isEmpty else {
      return ["\(question) Not yet:"] + reasons.map { "  \($0)" }
        + (isDryRun ? [] : ["To ask again, repeat this command."])
    }
    let yes = [
      "\(question) Yes, but that ends 'warren takeover --undo'.",
      "Not checked: builds, scripts and cron jobs that run docker.",
    ]
    if isDryRun { return yes }
    let leave = ["On each node, managers last:", "  docker swarm leave --force", "Docker can then go too."]
    return yes + leave + (await DockerRemoval.removal(on: site.docker.machine))
  }

  private func reasons(in state: SwarmState) async throws -> [String] {
    let deployed = try await site.client.allServices(site.options.callOptions).map { try ServiceSpec(wire: $0.spec) }
    let planned = isDryRun ? moved.flatMap(\.request.documents.services).map(\.spec) : []
    let specs = (deployed + planned).distinct(by: \.name)
    let stacks = Set(specs.compactMap(\.stack))
    let left = state.services.filter { $0.stack.map(stacks.contains) != true }
    var reasons = Set(left.compactMap(\.stack)).sorted().map {
      "only Swarm has stack \($0); run 'warren takeover --swarm \($0) -c FILE', or remove it"
    }
    reasons += left.filter { $0.stack == nil }.map {
      "only Swarm has service \($0.name); put it into a stack, or remove it"
    }
    reasons += specs.compactMap { DockerRemoval.need(of: $0, dockerRoot: site.docker.root) }
    let copies = try await site.volumes().map(\.name)
    let named = Set(
      copies + planned.flatMap(\.task.namedVolumes).map(\.source)
        + state.services.flatMap(\.tasks).flatMap(\.mounts).compactMap(\.volume))
    for (node, containers) in state.containers.sorted(on: \.key) {
      let others = containers.filter { $0.isActive && $0.swarmService == nil && !$0.isBuilder }
      if !others.isEmpty {
        reasons.append(
          "Docker on \(node) runs \(others.map(\.name).abridgedList) outside Swarm; see 'warren takeover --all'")
      }
      // Swarm's tasks leave anonymous volumes behind that it would never use again.
      let mounted = Set(containers.filter { $0.isActive || $0.isBuilder }.flatMap(\.mounts).compactMap(\.volume))
      let volumes = (state.volumes[node] ?? []).map(\.name).filter {
        $0.count != 64 && !named.contains($0) && !mounted.contains($0) && state.nodes(withDataIn: $0).contains(node)
      }
      if volumes.isEmpty { continue }
      reasons.append(
        "only Docker on \(node) has the data of the volumes \(volumes.abridgedList); "
          + "copy them with 'warren volume import', or delete them")
    }
    return reasons
  }
}
