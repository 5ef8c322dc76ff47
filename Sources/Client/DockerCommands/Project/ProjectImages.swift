import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import OCI
import WarrenAPI
import WarrenProto

/// Pulls and builds the images of a project.
struct ProjectImages {
  let nodes: [ClusterNode]
  let inventory: ImageInventory
  private let client: WarrenClient
  private let project: Project
  private let declared: DocumentSet
  private let deployed: [Warren_V1_Service]

  init(_ declared: DocumentSet, in project: Project, _ client: WarrenClient) async throws {
    self.client = client
    self.project = project
    self.declared = declared
    nodes = try await client.clusterNodes(project.options.callOptions)
    deployed = try await project.deployed(withOrphans: true, client)
    inventory = await ImageInventory(of: nodes, client)
  }

  /// Whether `prepare` would do nothing, because no image is built, and the nodes pull the images that they lack.
  static func areLeftToNodes(_ declared: DocumentSet, _ preparing: PreparationOptions) -> Bool {
    declared.services.allSatisfy { service in
      service.build == nil && service.namesImage && !["always", "never"].contains(policy(of: service, preparing))
    }
  }

  private static func policy(of service: DeclaredService, _ preparing: PreparationOptions) -> String? {
    preparing.pull == .policy ? service.statedPullPolicy : preparing.pull.rawValue
  }

  /// Returns the service that builds the image of `service`: either `service` itself, or another with the same image.
  func builder(of service: DeclaredService) -> DeclaredService? {
    service.build != nil ? service : declared.services.first { $0.build != nil && $0.image == service.image }
  }

  /// Where a service's image comes from.
  private enum Source {
    case newBuild
    case earlierBuild(String)
    /// The image that has the name in the `image` key.
    case named
  }

  /// Pulls and builds images as the services' pull policies require, and notes in the request which ones to run. Nodes
  /// pull any other missing image themselves. A dry run only looks up earlier builds.
  func prepare(_ names: Set<String>, _ preparing: PreparationOptions, for request: inout DeployRequest) async throws {
    var builds: [DeclaredService] = []
    let users = declared.services.filter { names.contains($0.spec.name) }
    for service in users.map({ builder(of: $0) ?? $0 }).distinct(by: \.spec.name) {
      let source: Source? = request.isDryRun ? present(for: service) : try await source(for: service, preparing)
      switch source {
      case .newBuild: builds.append(service)
      case .earlierBuild(let name):
        request.images[service.spec.name] = name
        guard service.namesImage, BuildName(name)?.mark == nil else { continue }
        Terminal.notes([
          "\(service.spec.name) keeps a build of an earlier Warren, which may be for another image than "
            + "\(service.image); use --build once"
        ])
      case .named: request.unbuiltServices.insert(service.spec.name)
      case nil: break
      }
    }
    let flags = preparing.quietBuild ? ["--quiet"] : []
    let built = try await ImageBuilder(client: client, options: project.options, flags: flags)
      .build(builds, among: declared.services, nodes)
    request.images.merge(built) { $1 }
  }

  /// The image that Docker would have under the service's name: the last one that was built or pulled.
  private func present(for service: DeclaredService) -> Source? {
    let old = deployed.first { $0.spec.name == service.spec.name }
    if let build = inventory.lastBuild(for: service, deployed: old), !inventory.isSuperseded(build, for: service) {
      return .earlierBuild(build)
    }
    return service.namesImage && !inventory.copies(of: service.image).isEmpty ? .named : nil
  }

  /// Decides as Compose does, which pulls before it builds if the pull policy allows.
  private func source(for service: DeclaredService, _ preparing: PreparationOptions) async throws -> Source {
    let policy = Self.policy(of: service, preparing)
    let mayBuild = service.build != nil && !preparing.noBuild
    if mayBuild, preparing.build || policy == "build" { return .newBuild }
    let present = present(for: service)
    let mayPull = service.namesImage && policy != "never" && (policy != "build" || service.build == nil)
    if mayPull, policy == "always" || present == nil && service.build != nil {
      do {
        if try await pull(service.image, isQuiet: preparing.quietPull) { return .named }
      } catch  where mayBuild || service.build != nil && present != nil {
        if present != nil { Terminal.warn("\(service.spec.name) keeps its image \(service.image): \(error)") }
      }
    }
    if let present { return present }
    if mayBuild { return .newBuild }
    if mayPull { return .named }
    throw WarrenError(
      .notFound,
      "no node has the image \(service.image) of \(service.spec.name), and it may be neither pulled nor built; "
        + "no service was changed; use 'warren compose \(service.build == nil ? "pull" : "build")'")
  }

  /// Pulls the image on each node that has the tag, so that no node keeps the old image. If no node has the tag, pulls
  /// it on one ready worker. The next deploy of the image's services pins the new digest, which the other nodes then
  /// fetch.
  /// - Returns: false if the pull was skipped, because the image was built or loaded.
  @discardableResult
  func pull(_ image: String, isQuiet: Bool) async throws -> Bool {
    let users = declared.services.filter { $0.image == image }.map(\.spec.name)
    let tasks = try await project.containers(of: deployed.filter { users.contains($0.spec.name) }, client).map(\.task)
    let holders = Set(inventory.copies(of: image).map { NodeID($0.nodeID) } + tasks.compactMap(\.nodeID))
    let ready = nodes.readyWorkers
    guard let fallback = ready.localNode ?? ready.first?.id else {
      throw WarrenError(.unavailable, "no node that runs tasks is ready to pull \(image); see 'warren node list'")
    }
    let targets = ready.map(\.id).filter(holders.contains)
    // A deployer is refused for naming a service that does not exist yet.
    let named = users + declared.disabledServices
    let existing = named.filter { name in deployed.contains { $0.spec.name == name } }
    return try await client.pull(
      image, on: targets.isEmpty ? [fallback] : targets, for: existing.isEmpty ? named : existing, isQuiet: isQuiet,
      project.options)
  }
}
