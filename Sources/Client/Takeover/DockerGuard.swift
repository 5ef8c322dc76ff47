package import ClientKit
package import ClusterModel
import CommandKit
package import Deploying
import Foundation
import ProgramSupport
package import WarrenAPI
import WarrenProto

/// Refuses a stack's first deploy while Docker still runs the same project or holds its data.
package enum DockerGuard {
  /// Throws if Docker has the project or its data. Call this before anything is built or sent. Docker is ignored on a
  /// machine that runs no tasks.
  package static func check(
    _ request: DeployRequest, among nodes: [ClusterNode], _ client: WarrenClient, _ options: ClientSettings
  ) async throws {
    guard let name = request.documents.stack, let node = nodes.first(where: \.runsTasksOnThisMachine) else { return }
    if try await isUnfinished(name, on: node, for: request, client, options) {
      throw WarrenError(
        .failedPrecondition,
        "the takeover of \(name) from Docker has not finished, and its volumes may be incomplete; nothing was changed; "
          + "run the takeover again, which resumes it, or go back with 'warren takeover --undo \(name)'")
    }
    let installations = DockerInstallation.all()
    guard !request.ignoresDocker, !installations.isEmpty,
      try await client.allServices(stack: name, options.callOptions).isEmpty
    else { return }
    var projects: [DockerProject] = []
    for docker in installations {
      guard let server = await contents(of: docker) else { continue }
      projects.append(DockerProject(name: name, documents: request.documents, server: server))
    }
    if projects.count < installations.count {
      Terminal.warn("this user cannot see whether Docker has project \(name) too; root can")
    }
    if projects.contains(where: { $0.containers.contains { $0.swarmStack != nil && $0.isRunning } }) {
      throw DockerServer.refusal(ofSwarmStack: name)
    }
    // Swarm's volumes may be on any node, so only the leader can say where its data is.
    projects = projects.map { $0.withoutSwarm(isInSwarm: installations.contains(where: \.isInSwarm)) }
    if projects.isEmpty { return }
    let own = try await volumesWithData(on: node, client, options)
    let wasTakenOver = TakeoverFiles.stacks(.finished, in: node.description.dataDirectory).contains(name)
    let conflicts = projects.flatMap { $0.conflicts(with: own, wasTakenOver: wasTakenOver) }
    if conflicts.isEmpty { return }
    throw WarrenError(
      .failedPrecondition,
      "Docker has project \(name), or its data, on this machine: \(conflicts.joined(separator: "; ")); "
        + "nothing was changed; take it over with 'warren compose up -d --from-docker', or use --ignore-docker")
  }

  private static func isUnfinished(
    _ stack: String, on node: ClusterNode, for request: DeployRequest, _ client: WarrenClient, _ options: ClientSettings
  ) async throws -> Bool {
    if try await TakeoverRecords(on: node).unfinished().contains(where: { $0.stacks.contains(stack) }) { return true }
    // Other users depend on the node's report. The leader cannot tell their deploys from the takeover's own. Once the
    // stack exists, its copies are whole.
    let isReported = node.faults?.unfinishedTakeovers.contains(stack) == true
    guard geteuid() != 0, isReported, !request.ignoresDocker else { return false }
    return try await client.allServices(stack: stack, options.callOptions).isEmpty
  }

  /// Throws if `docker run` would create an empty volume with the name of a Docker volume that has data.
  package static func check(
    _ spec: ServiceSpec, among nodes: [ClusterNode], _ client: WarrenClient, _ options: ClientSettings
  ) async throws {
    let names = spec.task.namedVolumes.map(\.source)
    let installations = DockerInstallation.all()
    guard !names.isEmpty, nodes.localNode != nil, !installations.isEmpty else { return }
    let missing = Set(names).subtracting(try await client.allVolumes(options.callOptions).volumes.map(\.name))
    if missing.isEmpty { return }
    for docker in installations {
      guard let server = await contents(of: docker),
        let name = server.volumes.first(where: { missing.contains($0.name) && $0.mayHaveData })?.name
      else { continue }
      let user = server.containers.first { $0.mounts.contains { $0.volume == name } }
      let takeover =
        user.map { "warren takeover \($0.swarmStack.map { "--swarm \($0) -c FILE" } ?? $0.stack)" }
        ?? "warren compose up -d --from-docker"
      throw WarrenError(
        .failedPrecondition,
        "volume \(name) is Docker's, and would be empty here; nothing was run; take it over with "
          + "'\(takeover)', or start empty with 'warren volume create \(name)'")
    }
  }

  /// Returns Warren's volumes that hold data. A volume on this machine is left out if its directory is empty.
  static func volumesWithData(
    on node: ClusterNode, _ client: WarrenClient, _ options: ClientSettings
  ) async throws -> [Warren_V1_Volume] {
    try await client.allVolumes(options.callOptions).volumes.filter { volume in
      let path = volume.nodeID == node.id.rawValue ? node.description.mountpoint(ofData: volume.dataID) : nil
      return volume.hasData_p && path.flatMap { try? FileManager.default.contentsOfDirectory(atPath: $0) } != []
    }
  }

  private static func contents(of docker: DockerInstallation) async -> DockerServer? {
    if let client = DockerClient(docker) {
      let server = try? await withDeadline(.seconds(20)) {
        DockerServer(containers: try await client.containers(), volumes: try await client.volumes())
      }
      if let server { return server }
    }
    return docker.isReadable ? DockerServer(containers: docker.storedContainers, volumes: docker.storedVolumes) : nil
  }
}
