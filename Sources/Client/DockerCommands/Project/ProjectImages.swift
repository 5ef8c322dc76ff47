import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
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
    try FeatureLevel.commands.require(ofManagersAmong: nodes)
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

  /// Pulls and builds images as the services' pull policies require. Nodes pull any other missing image themselves.
  /// - Parameter isDryRun: if true, only looks up earlier builds.
  /// - Returns: the built images, by service.
  func prepare(_ names: Set<String>, _ preparing: PreparationOptions, isDryRun: Bool) async throws -> [String: String] {
    var images: [String: String] = [:]
    var builds: [DeclaredService] = []
    var seen: Set<String> = []
    for user in declared.services where names.contains(user.spec.name) {
      let service = builder(of: user) ?? user
      let name = service.spec.name
      guard seen.insert(name).inserted else { continue }
      let old = deployed.first { $0.spec.name == name }
      images[name] = service.build.flatMap { inventory.lastBuild(of: $0.repository, deployed: old) }
      if isDryRun { continue }
      if try await needsBuild(service, wasBuilt: images[name] != nil, preparing) { builds.append(service) }
    }
    let builder = ImageBuilder(client: client, options: project.options, flags: preparing.quietBuild ? ["--quiet"] : [])
    return images.merging(try await builder.build(builds, nodes)) { $1 }
  }

  /// Returns whether the image must be built. As in Compose, first tries to pull it if the pull policy allows.
  private func needsBuild(_ service: DeclaredService, wasBuilt: Bool, _ preparing: PreparationOptions) async throws
    -> Bool
  {
    let policy = Self.policy(of: service, preparing)
    let mayBuild = service.build != nil && !preparing.noBuild
    if mayBuild, preparing.build || policy == "build" { return true }
    if wasBuilt { return false }
    let isMissing = inventory.copies(of: service.image).isEmpty
    let mayPull = service.namesImage && policy != "never"
    if mayPull, policy == "always" || isMissing && mayBuild {
      do {
        try await pull(service.image, isQuiet: preparing.quietPull)
      } catch  where mayBuild { return isMissing }
    }
    guard isMissing, !mayPull else { return false }
    if mayBuild { return true }
    throw WarrenError(
      .notFound,
      "no node has the image \(service.image) of \(service.spec.name), and it may be neither pulled nor built; "
        + "no service was changed; use 'warren compose \(service.build == nil ? "pull" : "build")'")
  }

  /// Pulls the image on each node that has the tag, so that no node keeps the old image. If no node has the tag, pulls
  /// it on one ready worker. The next deploy of the image's services pins the new digest, which the other nodes then
  /// fetch.
  func pull(_ image: String, isQuiet: Bool) async throws {
    let users = declared.services.filter { $0.image == image }.map(\.spec.name)
    let tasks = try await project.containers(of: deployed.filter { users.contains($0.spec.name) }, client).map(\.task)
    let holders = Set(inventory.copies(of: image).map { NodeID($0.nodeID) } + tasks.compactMap(\.nodeID))
    let ready = nodes.readyWorkers
    guard let fallback = ready.localNode ?? ready.first?.id else {
      throw WarrenError(.unavailable, "no node that runs tasks is ready to pull \(image); see 'warren node list'")
    }
    let targets = ready.map(\.id).filter(holders.contains)
    try await client.pull(
      image, on: targets.isEmpty ? [fallback] : targets, for: users + declared.disabledServices, isQuiet: isQuiet,
      project.options)
  }
}
