package import ClusterModel
package import ProgramSupport

/// A snapshot of everything that Docker has on this machine.
package struct DockerServer: Sendable {
  /// The stacks that must be taken over together. Each stands for a Compose project or a plain container.
  package struct Group: Equatable {
    package var stacks: [String]
    /// The reason why each stack after the first is in the group.
    var reasons: [String] = []
  }

  package var containers: [DockerContainer] = []
  var volumes: [DockerVolume] = []
  /// The full `docker inspect` output of each container and image, by id.
  var details: [String: DockerObject] = [:]
  var networks: [String: DockerObject] = [:]
  /// The Docker daemon's stored configuration of each container, by id. It has fields that `docker inspect` leaves out.
  var storedConfigs: [String: DockerObject] = [:]
  /// The secrets and configs that were read from containers, by container id and path.
  var files: [String: [String: [UInt8]]] = [:]
  /// Docker's data directory, `DockerRootDir`.
  var root = "/var/lib/docker"
  /// What `docker info` prints.
  var info = DockerObject()
  /// The Compose keys of the limits that the kernel cannot enforce. Docker drops them from its containers.
  var discardedLimits: Set<String> = []

  /// Whether Docker remaps user ids (userns or rootless), so that containers and the host see different file owners.
  var shiftsOwners: Bool {
    info["SecurityOptions"].texts.contains { $0.contains("name=userns") || $0.contains("name=rootless") }
  }

  func containers(of stack: String) -> [DockerContainer] { containers.filter { $0.stack == stack && !$0.isOneOff } }

  func volume(_ name: String?) -> DockerVolume? { volumes.first { $0.name == name } }

  func detail(_ id: String) -> DockerObject { details[id] ?? DockerObject() }

  func networkOwner(of container: DockerContainer) -> DockerContainer? {
    container.networkOwner.flatMap { owner in containers.first { $0.id == owner || $0.name == owner } }
  }

  /// The stacks that are running or would start at boot. Excludes buildx builders, which belong to Docker.
  package var activeStacks: [String] {
    Set(containers.filter { $0.isActive && !$0.isBuilder }.map(\.stack)).sorted()
  }

  /// Returns the stack of the project or the container with this name.
  package func stack(named name: String) throws(WarrenError) -> String {
    if let found = containers.first(where: { $0.stack == name }) ?? containers.first(where: { $0.name == name }) {
      return found.stack
    }
    let known = Set(containers.map(\.stack)).sorted()
    throw WarrenError(
      .notFound,
      "Docker has no project and no container named \(name.quoted); "
        + (known.isEmpty ? "it has no container at all" : "name one of \(known.joined(separator: ", "))"))
  }

  /// The error for a command that would treat a stack of Swarm as a project of this machine.
  static func refusal(ofSwarmStack stack: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "\(stack) is a stack of Swarm, and may have data on other nodes; nothing was changed; "
        + "move it with 'warren takeover --swarm \(stack.shellWord) -c FILE'")
  }

  /// Partitions the stacks into groups that are connected, directly or indirectly, by shared networks or volumes.
  func groups(of stacks: [String]) -> [Group] {
    var groups: [Group] = []
    for first in stacks where !groups.contains(where: { $0.stacks.contains(first) }) {
      var group = Group(stacks: [first])
      var open = [first]
      while let stack = open.popLast() {
        // A stopped stack does not use what it shares, so include it only if the caller listed it in `stacks`.
        for other in Set(activeStacks + stacks).subtracting(group.stacks).sorted() {
          guard let shared = resources(of: stack).intersection(resources(of: other)).min() else { continue }
          group.stacks.append(other)
          group.reasons.append("\(other) shares \(shared) with \(stack)")
          open.append(other)
        }
      }
      groups.append(group)
    }
    return groups
  }

  /// Returns the stack's networks and volumes. Stacks that share any of them must move together. Excludes Docker's
  /// built-in networks, which resolve no names, and volumes with driver options, which are not copied.
  private func resources(of stack: String) -> Set<String> {
    let all = containers(of: stack)
    let networks = Set(all.flatMap(\.networks)).subtracting(["bridge", "host", "none"]).map { "network \($0)" }
    let namespaces = all.flatMap { [(networkOwner(of: $0) ?? $0).name] + $0.links }.map { "the network of \($0)" }
    let volumes = all.flatMap(\.mounts).compactMap { volume($0.volume) }.filter { $0.options?.isEmpty != false }
    return Set(networks + namespaces + volumes.map { "volume \($0.name)" })
  }
}

extension DockerContainer {
  var isBuilder: Bool { name.hasPrefix("buildx_buildkit_") }
}

extension DockerContainer.Mount {
  /// The host's path, if the container writes data to it.
  var dataPath: String? { isWritable ? hostPath : nil }
  /// The host's path, unless it belongs to the system.
  var hostPath: String? { type == "bind" ? Mount(kind: .bind, source: source ?? "/", target: target).dataPath : nil }
}
