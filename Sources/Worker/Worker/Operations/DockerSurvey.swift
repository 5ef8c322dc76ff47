import ClusterModel
import ProgramSupport
import VolumeStorage

/// Finds what a stack's first deploy would leave behind in this machine's Docker. It reads only Docker's files.
enum DockerSurvey {
  /// - Returns: nil on a machine that has no Docker, and has recorded no takeover.
  static func report(on names: [String], paths: PathGuard, dataDirectory: String) async -> NodeData.Docker? {
    let installations = DockerInstallation.all()
    var docker = NodeData.Docker()
    docker.takenStacks = Set(TakeoverFiles.stacks(.finished, in: dataDirectory))
    if installations.isEmpty, docker.takenStacks.isEmpty { return nil }
    docker.isInSwarm = installations.contains(where: \.isInSwarm)
    docker.swarmStacks = Set(installations.flatMap(\.runningContainers).compactMap(\.swarmStack))
    let volumes = installations.flatMap(\.storedVolumes).filter { names.contains($0.name) }
    let found = await paths.survey(volumes.map(\.mountpoint))
    // A directory that does not answer may have data.
    for volume in volumes where found.paths[volume.mountpoint] ?? .hasContent == .hasContent {
      docker.volumes[volume.name] = .init(path: volume.mountpoint, usage: found.usage[volume.mountpoint])
    }
    return docker
  }
}
