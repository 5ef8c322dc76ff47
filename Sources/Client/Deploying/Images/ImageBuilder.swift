package import ClientKit
package import ClusterModel
import CommandKit
import Foundation
package import Manifests
import OCI
package import WarrenAPI
import WarrenProto

/// Builds images with the installed builder, and loads them on one node. The other nodes fetch them from that node.
package struct ImageBuilder {
  let client: WarrenClient
  let options: ClientSettings
  /// Extra flags for the builder, passed after those from the Compose file.
  package var flags: [String] = []
  /// Build arguments that override those of the file.
  package var variables: [String: String] = [:]
  /// Whether a new image gets only a name that no other deploy looks for. `accept` and `tag` give it the usual ones.
  package var isTrial = false

  private static let trialSuffix = "/trial"

  package init(client: WarrenClient, options: ClientSettings, flags: [String] = []) {
    self.client = client
    self.options = options
    self.flags = flags
  }

  /// Builds the services that have a `build` key, and returns their image names by service name.
  /// - Parameter siblings: the project's services. One of them may build the base of another.
  package func build(
    _ services: [DeclaredService], among siblings: [DeclaredService] = [], _ nodes: [ClusterNode]
  ) async throws -> [String: String] {
    let wanted = Set(services.filter { $0.build != nil }.map(\.spec.name))
    if wanted.isEmpty { return [:] }
    let tool = try await BuildTools.choose()
    let inventory = await ImageInventory(of: nodes, client)
    // A base that an earlier build made may be missing from this builder, as it is after a takeover or a prune.
    var candidates = services
    for sibling in siblings where !wanted.contains(sibling.spec.name) && inventory.lastBuild(for: sibling) != nil {
      candidates.append(sibling)
    }
    let jobs = try candidates.compactMap { service in
      try service.build.map {
        try BuildJob($0, of: service.spec.name, name: service.builderName, flags: flags, variables: variables)
      }
    }
    var images: [String: String] = [:]
    for job in Self.inOrder(of: wanted, among: jobs) {
      guard let service = services.first(where: { $0.spec.name == job.subject }) else {
        if await !tool.has(job.name) { _ = try await run(job, with: tool, inventory) }
        continue
      }
      let id = try await run(job, with: tool, inventory)
      var name = inventory.reference(forBuild: BuildName(repository: job.build.repository, id: id, for: service.image))
      if isTrial, inventory.copies(of: name).isEmpty {
        name = "\(BuildName(repository: job.build.repository + Self.trialSuffix, id: id, for: service.image))"
      }
      var copies = inventory.copies(of: name)
      if copies.isEmpty { copies = try await load(id, of: job, as: name, with: tool, nodes) }
      if !isTrial { try await tag(copies, for: service, inventory) }
      images[job.subject] = name
    }
    return images
  }

  /// Makes the images of a trial the last builds of their services, which `compose up` runs.
  /// - Returns: their new names, by service name.
  package func accept(
    _ images: [String: String], of services: [DeclaredService], _ nodes: [ClusterNode]
  ) async throws -> [String: String] {
    var accepted = images
    for service in services {
      guard let repository = service.build?.repository, let reference = images[service.spec.name],
        let trial = BuildName(reference), trial.repository == repository + Self.trialSuffix
      else { continue }
      let inventory = await ImageInventory(of: nodes, client)
      let copies = inventory.copies(of: reference)
      if copies.isEmpty {
        throw WarrenError(.unavailable, "no node that answers has the build \(reference); see: warren node list")
      }
      let name = inventory.reference(forBuild: BuildName(repository: repository, id: trial.id, for: service.image))
      for copy in copies { try await client.tagImage(copy, as: name, options.streamOptions) }
      // The nodes remove an unused name in time anyway.
      _ = try? await client.removeImages(copies, options.callOptions)
      accepted[service.spec.name] = name
    }
    return accepted
  }

  /// Gives accepted builds the names in their services' `image` keys, by which other stacks run them.
  package func tag(_ images: [String: String], of services: [DeclaredService], _ nodes: [ClusterNode]) async throws {
    for service in services where service.namesImage {
      guard let image = images[service.spec.name] else { continue }
      let inventory = await ImageInventory(of: nodes, client)
      try await tag(inventory.copies(of: image), for: service, inventory)
    }
  }

  /// Builds an image as `docker build` does, and loads it under each name.
  package func build(context: String, names: [String], _ nodes: [ClusterNode]) async throws {
    let tool = try await BuildTools.choose()
    let inventory = await ImageInventory(of: nodes, client)
    var flags = flags
    for name in names {
      let build = ImageBuild(
        repository: BuildahStore.commandPrefix + (try ImageReference(name)).repository, context: context)
      let job = try BuildJob(build, of: name, name: name, flags: flags, variables: variables)
      _ = try await load(try await run(job, with: tool, inventory), of: job, as: "\(job.name)", with: tool, nodes)
      // All names must stand for the same image, so let the builds for the remaining names use the cache.
      flags.removeAll { $0 == "--no-cache" || $0 == "--pull" }
    }
  }

  /// What would keep this machine from building the services once Docker is gone.
  /// - Parameters:
  ///   - others: the names of further services that run a build, whose Compose files are not at hand.
  ///   - isOnlyInDocker: whether Docker has an image that came from no registry.
  package static func obstaclesWithoutDocker(
    toBuilding services: [DeclaredService], and others: [String], isOnlyInDocker: (String) async -> Bool
  ) async -> [String] {
    let jobs = services.compactMap { service in
      service.build.flatMap {
        try? BuildJob($0, of: service.spec.name, name: service.builderName, flags: [], variables: [:])
      }
    }
    let names = jobs.map(\.subject) + others
    if names.isEmpty { return [] }
    guard let tool = BuildahStore.installed.first.map(BuildahTool.init) else {
      return ["only Docker can build \(names.joined(separator: ", ")); run 'apt-get install buildah'"]
    }
    var obstacles: [String] = []
    for job in jobs {
      if let lack = try? await tool.missingFeature(for: job) {
        obstacles.append("only Docker can build \(job.subject): \(lack.problem); \(lack.remedy)")
      }
      for base in job.bases where !jobs.contains(where: { $0.name == base }) {
        guard await isOnlyInDocker("\(base)"), await !tool.has(base) else { continue }
        obstacles.append(
          "only Docker has \(base), the base of \(job.subject); run 'docker save -o base.tar \(base) && "
            + "\(tool.program) pull docker-archive:base.tar'")
      }
    }
    return obstacles
  }

  /// The wanted jobs, each after the jobs that build its bases.
  static func inOrder(of wanted: Set<String>, among jobs: [BuildJob]) -> [BuildJob] {
    var visited: Set<String> = []
    func withBases(_ job: BuildJob) -> [BuildJob] {
      guard visited.insert(job.subject).inserted else { return [] }
      return jobs.filter { job.bases.contains($0.name) }.flatMap(withBases) + [job]
    }
    return jobs.filter { wanted.contains($0.subject) }.flatMap(withBases)
  }

  private func run(_ job: BuildJob, with tool: any BuildTool, _ inventory: ImageInventory) async throws -> String {
    for base in job.bases where base != job.name && inventory.newestCopy(of: "\(base)")?.isLocal == true {
      if await tool.has(base) { continue }
      throw WarrenError(
        .failedPrecondition,
        "cannot \(job.action); its base \(base) was built or loaded here, but \(tool.program) does not have it, and "
          + "would pull another image of that name; no service was changed; build the base again with "
          + "'warren docker build -t \(base) DIRECTORY', or load its archive with '\(tool.program) "
          + "\(tool.program == "docker" ? "load -i " : "pull docker-archive:")FILE'; if the registry has the right "
          + "image, run: \(tool.program) pull \(base)")
    }
    Terminal.safeNote("Building \(job.subject) with \(tool.program)")
    return try await tool.build(job)
  }

  /// Gives a build the name in its service's `image` key too. A deployer may load no such name.
  private func tag(_ copies: [Warren_V1_Image], for service: DeclaredService, _ inventory: ImageInventory) async throws
  {
    guard service.namesImage, !service.image.contains("@") else { return }
    let name = try ImageReference(service.image)
    guard let image = copies.first, inventory.newestCopy(of: "\(name)")?.digest != image.digest else { return }
    guard try await client.caller(options.callOptions).role != .deployer else { return }
    try await client.tagImage(image, as: "\(name)", options.streamOptions)
  }

  private func load(
    _ id: String, of job: BuildJob, as name: String, with tool: any BuildTool, _ nodes: [ClusterNode]
  ) async throws -> [Warren_V1_Image] {
    let candidates = try [nodes.imageNode()] + nodes.readyWorkers
    let (images, architecture) = try await LocalProgram.withTemporaryDirectory { directory in
      try await tool.save(id, of: job, as: name, to: "\(directory)/image.tar")
      return try await load("\(directory)/image.tar", onOneOf: candidates.distinct(by: \.description.architecture))
    }
    let workers = nodes.filter(\.isWorker)
    let fitting = workers.filter { $0.description.architecture == architecture }.map(\.id.rawValue).sorted()
    if fitting.count < workers.count {
      let names = fitting.joined(separator: ", ")
      Terminal.notes(["the image of \(job.subject) is for \(architecture), so it runs only on \(names)"])
    }
    return images
  }

  /// Tries to load the image on each node in turn, and returns the architecture of the first node that accepts it. The
  /// image's platform is hard to know in advance: it depends on the Compose file, the builder and the base image.
  private func load(
    _ path: String, onOneOf nodes: [ClusterNode]
  ) async throws -> (images: [Warren_V1_Image], architecture: String) {
    var refusals: [String] = []
    for node in nodes {
      do {
        let images = try await client.loadImages(try ArchiveFile(path), on: node.id.rawValue, options.streamOptions)
        return (images, node.description.architecture)
      } catch let error as WarrenError where error.code == .failedPrecondition && nodes.count > 1 {
        refusals.append("node \(node.id): \(error.message)")
      }
    }
    throw WarrenError(.failedPrecondition, refusals.joined(separator: "; "))
  }
}
