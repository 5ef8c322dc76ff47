import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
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
    let reasons = try await reasons()
    let question = isDryRun ? "Could Docker be removed afterwards?" : "Can Docker be removed?"
    guard reasons.isEmpty else {
      let again = isDryRun ? [] : ["To ask again: warren takeover --all"]
      return ["\(question) Not yet:"] + reasons.map { "  \($0)" } + again
    }
    let yes = "\(question) Yes, but that ends 'warren takeover --undo'."
    return isDryRun ? [yes] : [yes] + (await removal())
  }

  private func reasons() async throws -> [String] {
    let server = try await site.docker.server()
    let deployed = try await site.client.allServices(site.options.callOptions).map { try ServiceSpec(wire: $0.spec) }
    let stacks = Set(deployed.compactMap(\.stack))
    let known = Set(server.containers.filter { !$0.isOneOff && !$0.isBuilder }.map(\.stack))
    let moved = known.intersection(stacks.union(isDryRun ? server.activeStacks : []))
    let declared = moved.sorted().flatMap { stack in
      (try? ProjectSource(finding: stack, in: server, orIn: directory))?.request.documents.services ?? []
    }
    let specs = (deployed + declared.map(\.spec).filter { !stacks.contains($0.stack ?? "") }).distinct(by: \.name)
    // A project whose stack was deleted after its takeover is not wanted any more.
    let left = known.subtracting(moved).subtracting(try site.records.finished().flatMap(\.stacks)).sorted()
    let access = RegistryAccess(info: server.info, images: [])
    return left.map {
      "\($0) is stopped, and only Docker has it; run 'warren takeover \($0)', or remove its containers"
    }
      + specs.compactMap { Self.need(of: $0, dockerRoot: server.root) }
      + (await ImageBuilder.obstaclesWithoutDocker(toBuilding: declared)) + [access.proxyAdvice].compactMap(\.self)
  }

  /// What keeps a service from doing its job without Docker; nil if nothing does.
  static func need(of spec: ServiceSpec, dockerRoot: String) -> String? {
    let container = spec.task.container
    for path in container.mounts.filter({ $0.kind == .bind }).map(\.source) {
      if ["/var/run/docker.sock", "/run/docker.sock"].contains(path) {
        return "\(spec.name) mounts the socket of Docker's daemon"
      }
      if path.realPath.isWithin(dockerRoot.realPath) {
        return "\(spec.name) mounts \(path), which belongs to Docker; move that data, or remove the mount"
      }
    }
    guard spec.task.usesDockerAPI else { return nil }
    return SocketTool(image: container.image)?.problem(readsLogs: container.options.readsDockerLogs)
      .map { "\(spec.name): \($0)" }
  }

  /// Docker's own instructions also remove containerd, and so would `apt-get autoremove`.
  private func removal() async -> [String] {
    let arguments =
      ["--show", "--showformat=${Package} ${db:Status-Status}\\n"] + Self.dockerPackages + Self.runtimePackages
    let output = try? await LocalProgram.output("dpkg-query", arguments, tolerating: [1], to: "list the packages")
    let lines = String(decoding: output ?? [], as: UTF8.self).split(separator: "\n")
    let installed = { (packages: [String]) in
      packages.filter { lines.contains("\($0) installed") }.joined(separator: " ")
    }
    let (docker, runtime) = (installed(Self.dockerPackages), installed(Self.runtimePackages))
    if docker.isEmpty {
      return ["Remove it the way it was installed, but keep containerd, runc and /var/lib/containerd."]
    }
    let keep = runtime.isEmpty ? "" : "apt-mark manual \(runtime) && "
    return ["This removes it, and keeps containerd and Warren:", "  \(keep)apt-get remove \(docker)"]
  }
}
