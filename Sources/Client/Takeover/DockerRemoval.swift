import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import OCI
import ProgramSupport
import WarrenAPI

/// Answers the question that ends `takeover --all`: can Docker be removed from this machine?
package struct DockerRemoval {
  private static let dockerPackages = [
    "docker.io", "docker-cli", "docker-compose", "docker-compose-v2", "docker-buildx", "docker-ce", "docker-ce-cli",
    "docker-ce-rootless-extras", "docker-compose-plugin", "docker-buildx-plugin",
  ]
  private static let runtimePackages = ["containerd", "containerd.io", "runc"]

  private let site: TakeoverSite
  /// Where the takeover writes the files of containers that have none.
  private let directory: String
  private let isDryRun: Bool

  package init(site: TakeoverSite, directory: String, isDryRun: Bool) {
    self.site = site
    self.directory = directory
    self.isDryRun = isDryRun
  }

  package func answer() async throws -> [String] {
    let (reasons, unread) = try await reasons()
    let question = isDryRun ? "Could Docker be removed afterwards?" : "Can Docker be removed?"
    guard reasons.isEmpty else {
      let again = isDryRun ? [] : ["To ask again: warren takeover --all"]
      return ["\(question) Not yet:"] + reasons.map { "  \($0)" } + again
    }
    let builds = unread.isEmpty ? [] : ["Not checked: whether Buildah can build \(unread.abridgedList)."]
    let yes =
      ["\(question) Yes, but that ends 'warren takeover --undo'."] + builds
      + ["Not checked: scripts and cron jobs that run docker. 'warren docker' takes most of their commands."]
    return isDryRun ? yes : yes + (await Self.removal(on: .local))
  }

  /// - Returns: what needs Docker, and the services that run a build whose Compose files were not found.
  private func reasons() async throws -> (reasons: [String], unread: [String]) {
    let server = try await site.docker.server()
    let deployed = try await site.client.allServices(site.options.callOptions).map { try ServiceSpec(wire: $0.spec) }
    let stacks = Set(deployed.compactMap(\.stack))
    let known = Set(server.containers.filter { !$0.isOneOff && !$0.isBuilder }.map(\.stack))
    let moved = known.intersection(stacks.union(isDryRun ? server.activeStacks : []))
    let declared = moved.sorted().flatMap { stack in
      (try? ProjectSource(finding: stack, in: server, orIn: directory))?.request.documents.services ?? []
    }
    let specs = (deployed + declared.map(\.spec).filter { !stacks.contains($0.stack ?? "") }).distinct(by: \.name)
    let unread = deployed.filter { BuildName($0.task.container.image) != nil }.map(\.name)
      .filter { name in !declared.contains { $0.spec.name == name && $0.build != nil } }
    let records = try await site.records.finished()
    // A project whose stack was deleted after its takeover is not wanted any more.
    let left = known.subtracting(moved).subtracting(records.flatMap(\.stacks)).sorted()
    var reasons = left.map {
      "\($0) is stopped, and only Docker has it; run 'warren takeover \($0)', or remove its containers"
    }
    if server.containers.contains(where: { $0.swarmService != nil && $0.isRunning }) {
      reasons.append("Swarm runs tasks on this machine; move them with 'warren takeover --swarm'")
    }
    reasons += try await volumesLeft(in: server, of: known.union(records.flatMap(\.stacks)))
    let writers = try await refusedWriters()
    reasons += specs.compactMap { spec in
      Self.need(of: spec, dockerRoot: server.root)
        ?? (writers.contains(spec.name) ? Self.refusedWrite(of: spec.name) : nil)
    }
    reasons += await ImageBuilder.obstaclesWithoutDocker(
      toBuilding: declared, and: unread, isOnlyInDocker: isOnlyInDocker)
    reasons += await RegistryAccess(info: server.info, images: server.containers.map(\.image)).advice
    return (reasons, unread)
  }

  /// Reports the data that no takeover copies, such as that of a project which is down.
  /// - Parameter stacks: the stacks that are taken over, or reported on their own.
  private func volumesLeft(in server: DockerServer, of stacks: Set<String>) async throws -> [String] {
    let copies = try await site.client.allVolumes(site.options.callOptions).volumes
    let owners = server.containers.filter { $0.isBuilder || !$0.isOneOff && stacks.contains($0.stack) }
    let mounted = Set(owners.flatMap(\.mounts).compactMap(\.volume))
    let names = server.volumes.filter { volume in
      let project = volume.labels?["com.docker.compose.project"] ?? ""
      return volume.mayHaveData && !mounted.contains(volume.name) && !(isDryRun && stacks.contains(project))
        && !copies.contains { $0.isCopy(of: volume) }
    }.map(\.name).sorted()
    if names.isEmpty { return [] }
    return [
      "only Docker has the data of the volumes \(names.abridgedList); take a project's over with "
        + "'warren compose up -d --from-docker' in its directory, or delete them with 'docker volume rm'"
    ]
  }

  private func isOnlyInDocker(_ image: String) async -> Bool {
    guard let found = try? await site.docker.image(image) else { return false }
    if found["RepoDigests"].texts.isEmpty { return true }
    // With containerd's store, an image that was built or loaded has a digest too.
    return (try? await site.docker.run(["manifest", "inspect", "--insecure", image], to: "find \(image)")) == nil
  }

  private func refusedWriters() async throws -> Set<String> {
    let tasks = try await site.client.allTasks(service: "", currentOnly: true, site.options.callOptions)
    return Set(tasks.filter { $0.status.warnings.contains(TaskStatus.refusedWriteWarning) }.map(\.serviceName))
  }

  private static func refusedWrite(of service: String) -> String {
    "\(service): \(TaskStatus.refusedWriteWarning); see 'warren service ps \(service)'"
  }

  /// What keeps a service from doing its job without Docker; nil if nothing does.
  static func need(of spec: ServiceSpec, dockerRoot: String) -> String? {
    let container = spec.task.container
    let tool = SocketTool(image: container.image)
    let paths = container.mounts.filter { $0.kind == .bind }.map(\.source)
    for path in paths {
      if ["/var/run/docker.sock", "/run/docker.sock"].contains(path) {
        return "\(spec.name) mounts the socket of Docker's daemon"
      }
      if path.realPath.isWithin(dockerRoot.realPath) {
        return "\(spec.name) mounts \(path), which belongs to Docker; move that data, or remove the mount"
      }
    }
    guard let tool else { return nil }
    if !spec.task.usesDockerAPI, let path = paths.first(where: ["/var/run", "/run"].contains) {
      return "\(spec.name) finds the socket of Docker's daemon in \(path); mount /var/run/docker.sock instead"
    }
    // Behind a socket proxy, it is the proxy's service that would need `docker_logs`.
    let usesProxy = (container.env + container.args).contains { $0.hasPrefix("DOCKER_HOST=") || $0.hasSuffix(":2375") }
    guard spec.task.usesDockerAPI || usesProxy else { return nil }
    return tool.problem(readsLogs: container.options.readsDockerLogs || !spec.task.usesDockerAPI)
      .map { "\(spec.name): \($0)" }
  }

  /// Docker's own instructions also remove containerd, and so would `apt-get autoremove`.
  static func removal(on host: TakeoverHost) async -> [String] {
    let arguments =
      ["--show", "--showformat=${Package} ${db:Status-Status}\\n"] + Self.dockerPackages + Self.runtimePackages
    let lines = (try? await host.lines("dpkg-query", arguments, tolerating: [1], to: "list the packages")) ?? []
    let installed = { (packages: [String]) in
      packages.filter { lines.contains("\($0) installed") }.joined(separator: " ")
    }
    let (docker, runtime) = (installed(Self.dockerPackages), installed(Self.runtimePackages))
    if docker.isEmpty {
      return ["Remove it the way it was installed, but keep containerd, runc and /var/lib/containerd."]
    }
    let keep = runtime.isEmpty ? "" : "apt-mark manual \(runtime) && "
    return [
      "This removes it, and keeps containerd and Warren:", "  \(keep)apt-get remove \(docker)",
      "Then this makes Warren answer to the name docker:", "  ln -s \"$(command -v warren)\" /usr/local/bin/docker",
    ]
  }
}
