package import ClientKit
package import ClusterModel
import CommandKit
import Foundation
package import Manifests
import Subprocess
package import WarrenAPI

/// Builds images with the installed builder, and loads them on one node. The other nodes fetch them from that node.
package struct ImageBuilder {
  let client: WarrenClient
  let options: ClientSettings
  /// Extra flags for the builder, passed after those from the Compose file.
  package var flags: [String] = []
  /// Build arguments that override those of the file.
  package var variables: [String: String] = [:]

  package init(client: WarrenClient, options: ClientSettings, flags: [String] = []) {
    self.client = client
    self.options = options
    self.flags = flags
  }

  private static let tools = ["docker", "podman", "buildah"]

  /// Builds the services that have a `build` key, and returns their image names by service name.
  package func build(_ services: [DeclaredService], _ nodes: [ClusterNode]) async throws -> [String: String] {
    let builds = services.compactMap { service in service.build.map { (service.spec.name, $0) } }
    if builds.isEmpty { return [:] }
    let inventory = await ImageInventory(of: nodes, client)
    var images: [String: String] = [:]
    for (name, build) in builds {
      images[name] = try await self.build(build, of: name, nodes) {
        inventory.reference(forBuild: $0, of: build.repository)
      }
    }
    return images
  }

  /// - Parameter name: returns the name to give the image, from the first digits of the image's id.
  package func build(
    _ build: ImageBuild, of subject: String, _ nodes: [ClusterNode], name: (String) -> String
  ) async throws -> String {
    guard let tool = Self.tools.first(where: LocalProgram.isInstalled) else {
      throw WarrenError(
        .failedPrecondition,
        "a build needs docker, podman or buildah, and none is installed; install one: apt-get install buildah")
    }
    let candidates = try [nodes.imageNode()] + nodes.readyWorkers
    Terminal.note("Building \(subject) with \(tool)")
    return try await LocalProgram.withTemporaryDirectory { directory in
      let image = try await self.build(build, of: subject, with: tool, in: directory, name)
      let architecture = try await load(
        "\(directory)/image.tar", onOneOf: candidates.distinct(by: \.description.architecture))
      let workers = nodes.filter(\.isWorker)
      let fitting = workers.filter { $0.description.architecture == architecture }.map(\.id.rawValue).sorted()
      if fitting.count < workers.count {
        let names = fitting.joined(separator: ", ")
        Terminal.notes(["the image of \(subject) is for \(architecture), so it runs only on \(names)"])
      }
      return image
    }
  }

  /// Tries to load the image on each node in turn, and returns the architecture of the first node that accepts it. The
  /// image's platform is hard to know in advance: it depends on the Compose file, the builder and the base image.
  private func load(_ path: String, onOneOf nodes: [ClusterNode]) async throws -> String {
    var refusals: [String] = []
    for node in nodes {
      do {
        _ = try await client.loadImages(try ArchiveFile(path), on: node.id.rawValue, options.streamOptions)
        return node.description.architecture
      } catch let error as WarrenError where error.code == .failedPrecondition && nodes.count > 1 {
        refusals.append("node \(node.id): \(error.message)")
      }
    }
    throw WarrenError(.failedPrecondition, refusals.joined(separator: "; "))
  }

  /// Builds the image, saves it as `image.tar` in `directory`, and returns its name.
  private func build(
    _ build: ImageBuild, of service: String, with tool: String, in directory: String, _ name: (String) -> String
  ) async throws -> String {
    let what = "build the image of \(service)"
    let values = build.variables.merging(self.variables) { $1 }
    let variables = try BuildArguments(values, inherited: ProcessInfo.processInfo.environment)
    var environment = variables.environment
    // Turn attestations off: they contain the build time, so with Docker's containerd store every build would get a new
    // image id. Unlike --provenance=false, this variable is harmless to a Docker without buildx.
    environment["BUILDX_NO_DEFAULT_ATTESTATIONS"] = "1"
    var arguments = ["build"] + build.arguments + flags + variables.flags
    let archive = "\(directory)/image.tar"
    if tool == "docker" {
      let image = try await buildWithDocker(build, arguments, environment, to: what, name)
      try await LocalProgram.writeOutput(tool, ["save", image], toFile: archive, to: what)
      return image
    }
    // Use Docker's image format, which preserves HEALTHCHECK. The layer cache keeps image ids stable, but is turned off
    // if there are build arguments: buildah 1.28 reuses a cached ENV step even when an argument in it has changed.
    arguments += ["--iidfile=\(directory)/id", "--format=docker", "--layers=\(values.isEmpty)"]
    if let text = build.inlineDockerfile {
      try text.write(toFile: "\(directory)/Dockerfile", atomically: false, encoding: .utf8)
      arguments.append("--file=\(directory)/Dockerfile")
    }
    try await LocalProgram.run(tool, arguments + [build.context], environment: environment, to: what)
    let id = Self.digits(of: try String(contentsOfFile: "\(directory)/id", encoding: .utf8))
    let image = name(String(id.prefix(12)))
    try await LocalProgram.run(tool, ["tag", id, image], to: what)
    try await LocalProgram.run(
      tool,
      tool == "buildah" ? ["push", "-q", id, "docker-archive:\(archive):\(image)"] : ["save", "-o", archive, image],
      to: what)
    return image
  }

  /// Builds with Docker, and returns the image's name. It passes no temporary files to Docker, because Docker's snap
  /// package has a private `/tmp` and would not see them.
  private func buildWithDocker(
    _ build: ImageBuild, _ arguments: [String], _ environment: [String: String], to what: String,
    _ name: (String) -> String
  ) async throws -> String {
    let temporaryName = "\(build.repository):building-\(UUID())"
    let file = build.inlineDockerfile == nil ? [] : ["--file=-"]
    try await LocalProgram.run(
      "docker", arguments + file + ["--tag=\(temporaryName)", build.context], environment: environment,
      input: .string(build.inlineDockerfile ?? ""), to: what)
    let id = try await LocalProgram.output("docker", ["image", "inspect", "--format={{.Id}}", temporaryName], to: what)
    let image = name(String(Self.digits(of: String(decoding: id, as: UTF8.self)).prefix(12)))
    try await LocalProgram.run("docker", ["tag", temporaryName, image], to: what)
    try await LocalProgram.run("docker", ["rmi", temporaryName], to: what)
    return image
  }

  private static func digits(of id: String) -> String {
    String(id.trimmingPrefix("sha256:").prefix(while: \.isHexDigit))
  }
}
