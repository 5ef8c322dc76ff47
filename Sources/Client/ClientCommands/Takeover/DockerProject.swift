import ClusterModel
import Manifests
import ProgramSupport
import WarrenProto

/// A Compose project's files, beside what Docker has on this machine.
struct DockerProject {
  let name: String
  let documents: DocumentSet
  /// Those of other projects too.
  let allContainers: [DockerContainer]
  let allVolumes: [DockerVolume]

  /// The containers of its services.
  var containers: [DockerContainer] { allContainers.filter { $0.project == name && !$0.isOneOff } }

  func serviceName(of container: DockerContainer) -> String { "\(name)_\(container.service)" }

  func service(of container: DockerContainer) -> DeclaredService? {
    documents.services.first { $0.spec.name == serviceName(of: container) }
  }

  /// In the order of their slots.
  func containers(of service: DeclaredService) -> [DockerContainer] {
    containers.filter { serviceName(of: $0) == service.spec.name }.sorted(on: \.number)
  }

  func volume(_ name: String?) -> DockerVolume? { allVolumes.first { $0.name == name } }

  /// Those that Docker has of the volumes that the files name.
  var namedVolumes: [DockerVolume] {
    let names = documents.volumes.map(\.name) + documents.externals.filter { $0.kind == .volume }.map(\.name)
    return Set(names).sorted().compactMap(volume)
  }

  /// Why a deploy would lose data or run beside Docker's copy.
  /// - Parameter own: Warren's volumes that have data.
  func conflicts(with own: [Warren_V1_Volume]) -> [String] {
    let paths = documents.services.flatMap(\.spec.task.writtenPaths).map(\.realPath)
    let directory = documents.sourceFiles.directory.realPath
    // With another name it may still be this project, if a -p was forgotten.
    let rivals = allContainers.filter { container in
      let writes = container.mounts.compactMap(\.writtenPath).contains { paths.contains($0.realPath) }
      let isThisProject = container.project == name || container.projectDirectory?.realPath == directory
      return container.isActive && (isThisProject || writes)
    }
    var volumes = namedVolumes.filter { volume in
      let isShared = documents.volumes.contains { $0.name == volume.name && !$0.options.isEmpty }
      return !isShared && volume.mayHaveData && !own.contains { $0.name == volume.name }
    }.map { "the volume \($0.name)" }
    for container in containers where service(of: container) != nil {
      for mount in container.mounts where mount.isAnonymous && volume(mount.name)?.mayHaveData == true {
        if own.contains(where: { $0.isAnonymous(of: serviceName(of: container), at: mount.target) }) { continue }
        volumes.append("\(mount.target) of \(container.name)")
      }
    }
    let running = rivals.filter(\.isRunning).map(\.name)
    let waiting = rivals.filter { !$0.isRunning }.map(\.name)
    return [("runs", running), ("would start at the next boot", waiting), ("has data in", volumes)]
      .filter { !$0.1.isEmpty }.map { "Docker \($0) \($1.joined(separator: ", "))" }
  }
}

extension Warren_V1_Volume {
  func isAnonymous(of service: String, at target: String) -> Bool {
    owner.serviceName == service && owner.target == target.normalisedPath && !owner.renewed
  }
}
