import ClusterModel
import CommandKit
import ProgramSupport
import WarrenAPI

/// Keeps the first deploy of a stack from starting empty, or beside its copy in Docker.
enum DockerGuard {
  /// - Parameter node: the one on this machine. A client elsewhere has its own Docker, which is of no concern.
  static func check(
    _ request: DeployRequest, on node: ClusterNode?, _ client: WarrenClient, _ options: GlobalOptions
  ) async throws {
    guard let name = request.documents.stack, let node else { return }
    let file = TakeoverFile(of: name, on: node)
    if file.exists {
      throw WarrenError(
        .failedPrecondition,
        "the takeover of \(name) from Docker has not finished, and its volumes may be incomplete; nothing was changed; "
          + "go on with --from-docker, or give it up by removing \(file.path)")
    }
    guard !request.ignoresDocker, let docker = DockerInstallation.find(),
      try await !client.allServices(options.callOptions).contains(where: { $0.stack == name })
    else { return }
    guard let (containers, volumes) = await contents(of: docker) else {
      return Terminal.warn("this user cannot see whether Docker has project \(name) too; root can")
    }
    let project = DockerProject(
      name: name, documents: request.documents, allContainers: containers, allVolumes: volumes)
    let conflicts = project.conflicts(with: try await client.volumesIfAny(options.callOptions))
    if conflicts.isEmpty { return }
    throw WarrenError(
      .failedPrecondition,
      "project \(name) is Docker's on this machine: \(conflicts.joined(separator: "; ")); nothing was changed; "
        + "take it over with 'warren compose up -d --from-docker', or leave it alone with --ignore-docker")
  }

  private static func contents(of docker: DockerInstallation) async -> ([DockerContainer], [DockerVolume])? {
    if let client = docker.socket.map(DockerClient.init),
      let found = try? await withDeadline(.seconds(20), { (try await client.containers(), try await client.volumes()) })
    {
      return found
    }
    return docker.isReadable ? (docker.storedContainers, docker.storedVolumes) : nil
  }
}
