import ClusterModel
import Foundation
import Manifests
import ProgramSupport
import WarrenProto

/// A Compose project's files, together with Docker's state on this machine.
struct DockerProject {
  let name: String
  let documents: DocumentSet
  let server: DockerServer

  /// Docker's containers of the project's services.
  var containers: [DockerContainer] { server.containers(of: name) }

  /// The project without Swarm's containers and volumes. On a node of Swarm, those are all volumes that no other
  /// container or Compose project has.
  func withoutSwarm(isInSwarm: Bool) -> DockerProject {
    var rest = server
    rest.containers.removeAll { $0.swarmStack != nil }
    let mountedByOthers = Set(rest.containers.flatMap(\.mounts).compactMap(\.volume))
    let mounted = Set(server.containers.flatMap(\.mounts).compactMap(\.volume))
    rest.volumes.removeAll { volume in
      if mountedByOthers.contains(volume.name) || volume.labels?[ServiceSpec.projectLabel] != nil { return false }
      return isInSwarm || mounted.contains(volume.name) || volume.labels?[ServiceSpec.stackLabel] != nil
    }
    return DockerProject(name: name, documents: documents, server: rest)
  }

  func service(of container: DockerContainer) -> DeclaredService? {
    documents.services.first { $0.spec.name == container.serviceName }
  }

  /// Returns a service's containers, in the order of their slots.
  func containers(of service: DeclaredService) -> [DockerContainer] {
    containers.filter { $0.serviceName == service.spec.name }.sorted(on: \.number)
  }

  /// The volumes that the files name and Docker has.
  var namedVolumes: [DockerVolume] {
    let names = documents.volumes.map(\.name) + documents.externals.filter { $0.kind == .volume }.map(\.name)
    return Set(names).sorted().compactMap(server.volume)
  }

  /// Returns the reasons why a deploy would lose data or run beside Docker's copy.
  /// - Parameters:
  ///   - own: Warren's volumes that have data.
  ///   - wasTakenOver: whether the project was taken over earlier. Docker's volumes are then kept only for an undo, and
  ///     the user may have deleted Warren's copies on purpose.
  func conflicts(with own: [Warren_V1_Volume], wasTakenOver: Bool = false) -> [String] {
    let paths = documents.services.flatMap(\.spec.task.writtenPaths).map(\.realPath)
    let directory = documents.sourceFiles.directory.realPath
    // Also match containers with another project name: the user may have forgotten `-p`.
    let rivals = server.containers.filter { container in
      let writesSamePath = container.mounts.compactMap(\.writtenPath).contains { paths.contains($0.realPath) }
      let isThisProject = container.project == name || container.projectDirectory?.realPath == directory
      var runsOwnService: Bool { service(of: container) != nil }
      return container.isActive && (isThisProject || writesSamePath || runsOwnService)
    }
    var volumes = namedVolumes.filter { volume in
      let isShared = documents.volumes.contains { $0.name == volume.name && !$0.options.isEmpty }
      var isInWarren: Bool { own.contains { $0.name == volume.name } }
      return !isShared && volume.mayHaveData && !isInWarren
    }.map { "the volume \($0.name)" }
    for container in containers where service(of: container) != nil {
      for mount in container.mounts where mount.isAnonymous && server.volume(mount.name)?.mayHaveData == true {
        if own.contains(where: { $0.isAnonymous(of: container.serviceName, at: mount.target) }) { continue }
        volumes.append("\(mount.target) of \(container.name)")
      }
    }
    let running = rivals.filter(\.isRunning).map(\.name)
    let waiting = rivals.filter { !$0.isRunning }.map(\.name)
    return [("runs", running), ("would start at the next boot", waiting), ("has data in", wasTakenOver ? [] : volumes)]
      .filter { !$0.1.isEmpty }.map { "Docker \($0) \($1.joined(separator: ", "))" }
  }

  /// Describes how the files differ from what Docker runs. The messages name the differing keys, but never values.
  func differences() throws -> [String] {
    if containers.isEmpty { return [] }
    let text = try ComposeWriter.text(of: name, in: server, isForComparison: true)
    var reader = DocumentReader.system
    reader.environment = { _ in nil }
    reader.environmentFiles = ["/dev/null"]
    let running: DocumentSet
    do {
      running = try reader.readStack(name, from: [DocumentSource(name: "Docker", directory: "/", text: text)])
    } catch let error as DocumentError {
      return ["Docker's containers of \(name) cannot be compared with the files: \(error.message)"]
    }
    // The files' own unsupported keys have been reported already.
    let reported = Set(documents.unsupported.map(\.key))
    var found = running.unsupported.filter { !reported.contains($0.key) }.map { "in Docker, \($0.message)" }
    for actual in running.services {
      guard let container = containers(of: actual).first, let declared = service(of: container) else { continue }
      let keys = differingKeys(of: container, actual.spec, from: declared.spec)
      if keys.isEmpty { continue }
      found.append("Docker's \(container.name) differs from the files in: \(keys.joined(separator: ", "))")
    }
    for network in documents.networks {
      guard let actual = server.networks[network.name] else { continue }
      let address = network.labels[ClusterNetwork.hostAddressLabel] ?? ""
      let keys = [
        ("internal", actual["Internal"].flag != network.isInternal),
        ("host_binding_ipv4", server.hostAddress(of: [network.name]) != address),
      ].filter(\.1).map(\.0)
      if keys.isEmpty { continue }
      found.append("Docker's network \(network.name) differs from the files in: \(keys.joined(separator: ", "))")
    }
    let read = documents.sourceFiles.composeFiles.map(\.realPath)
    let others = Set(containers.flatMap(\.composeFiles)).filter { !read.contains($0.realPath) && $0.isExistingPath }
    return found + others.sorted().map { "Docker's \(name) was also made from the file \($0)" }
  }

  private func differingKeys(
    of container: DockerContainer, _ actual: ServiceSpec, from declared: ServiceSpec
  ) -> [String] {
    var actual = actual
    var keys: [String] = []
    for reference in declared.task.container.secretReferences.map(\.reference) {
      // Compose bind-mounts a secret or config, but Warren mounts a copy. So compare the contents, not the mounts.
      actual.task.container.mounts.removeAll { $0.target == reference.target }
      let data = documents.secrets.first { $0.name == reference.name }?.data
      guard container.hasEverStarted, data != server.files[container.id]?[reference.target] else { continue }
      keys.append("file \(reference.target)")
    }
    // Docker leaves Swarm's placeholders as they are, but Warren fills them in.
    let templates = declared.task.container.env.filter { $0.contains(/\{\{-?\s*(index\s+)?\.(Service|Node|Task)\./) }
    keys += templates.map { "the placeholder in variable \($0.keyAndValue.key)" }
    let image = server.detail(container.imageID)["Config"]
    return keys
      + ServiceSettings(actual, image: image, server: server)
      .keys(differingIn: ServiceSettings(declared, image: image, server: server))
      .filter { !server.discardedLimits.contains($0) }
  }
}

extension Warren_V1_Volume {
  func isAnonymous(of service: String, at target: String) -> Bool {
    owner.serviceName == service && owner.target == target.normalisedPath && !owner.renewed
  }
}

extension String {
  var isExistingPath: Bool { access(self, F_OK) == 0 }
}
