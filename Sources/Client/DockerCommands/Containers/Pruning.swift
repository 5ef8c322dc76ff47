import ClientKit
import ClusterModel
import CommandKit
import Deploying
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Removes unused objects for Docker's `prune` commands. It keeps everything that Docker would keep. It also keeps
/// stopped services that were not created by `docker run`, because the cluster holds their history, and often their
/// only definition. As in Docker, it acts on one machine; only networks belong to the whole cluster.
struct Pruning {
  enum Kind: Equatable {
    case containers, networks, images
    case volumes(includingNamed: Bool)
    case builds(includingNamed: Bool)

    var noun: String {
      switch self {
      case .containers: "Containers"
      case .networks: "Networks"
      case .images: "Images"
      case .volumes: "Volumes"
      case .builds: "Builds"
      }
    }

    var summary: String {
      switch self {
      case .containers: "exited containers of 'docker run' and of one-off commands"
      case .networks: "unused networks"
      case .images: "images that no service, job or rollback needs"
      case .volumes(let includingNamed): "unused \(includingNamed ? "" : "anonymous ")volumes, to the trash"
      case .builds: "what builds keep in this machine's builder"
      }
    }

    /// The supported filters. The nodes do not report the labels of images, and Docker has no `until` for volumes.
    var filters: [String] {
      switch self {
      case .containers, .networks, .builds: ["until", "label", "label!"]
      case .images: ["until"]
      case .volumes: ["label", "label!"]
      }
    }
  }

  let index: ContainerIndex
  let filter: PruneFilter

  /// The node whose containers, volumes and images are pruned.
  private var node: NodeID {
    get throws {
      let workers = index.nodes.filter(\.isWorker)
      if let own = index.nodes.localNode ?? (workers.count == 1 ? workers.first?.id : nil) { return own }
      throw WarrenError(
        .failedPrecondition,
        "nothing was removed; a prune acts on its own node, and this machine runs no containers of the cluster; "
          + "run it on a node, or use 'warren volume prune' and 'warren image prune'")
    }
  }

  func run(_ kinds: [Kind]) async throws {
    var freedBytes: Int64 = 0
    for kind in kinds {
      let names: [String]
      switch kind {
      case .containers: names = try await pruneContainers()
      case .networks: names = try await pruneNetworks()
      case .volumes(let includingNamed): names = try await pruneVolumes(includingNamed: includingNamed)
      case .images: names = try await pruneImages(freedBytes: &freedBytes)
      case .builds(let includingNamed): names = try await pruneBuilds(includingNamed: includingNamed)
      }
      if !names.isEmpty { (["Deleted \(kind.noun):"] + names + [""]).forEach(Terminal.safeLine) }
    }
    if kinds != [.networks] { Terminal.line("Total reclaimed space: \(ByteCount.text(freedBytes))") }
  }

  /// Returns the containers to prune. A `docker run` service is pruned only if all of its containers are removable.
  static func exited(
    among containers: [ProjectContainer], of services: [Warren_V1_Service], _ filter: PruneFilter
  ) -> [ProjectContainer] {
    func isRemovable(_ container: ProjectContainer) -> Bool {
      // Keep the container of a restore drill or of `run --rm`. The drill or the command still has to read its result,
      // and removes the container afterwards.
      if container.labels[Drill.label] != nil || container.task.run?.isRemovedAfterwards == true { return false }
      // An orphaned task may still run on its lost node.
      return container.state == .exited && container.task.status.state != .orphaned
        && filter.passes(createdAt: container.task.meta.createdAt.wire, labels: container.labels)
    }
    let byService = Dictionary(grouping: containers, by: \.task.serviceID.rawValue)
    return services.filter { !$0.deleting }.flatMap { service in
      let own = byService[service.id, default: []]
      // Outside a stack, only services created by `docker run` have `keepFiles` set.
      let isOfDockerRun = service.stack == nil && service.spec.task.container.options.keepFiles
      let willRestart = !service.control.stopped && own.contains { $0.task.spec.restart.condition == .any }
      if isOfDockerRun { return !willRestart && own.allSatisfy(isRemovable) ? own : [] }
      return own.filter { $0.task.isOneOff && isRemovable($0) }
    }
  }

  private func pruneContainers() async throws -> [String] {
    let node = try node
    let containers = Self.exited(among: index.containers, of: index.services, filter).filter { $0.task.nodeID == node }
    let byService = Dictionary(grouping: containers, by: \.task.serviceID).sorted(on: \.key).map(\.value)
    return try await remove(byService) { try await index.remove($0) }.joined().map(\.task.id.rawValue)
  }

  private func pruneNetworks() async throws -> [String] {
    let unused = try await index.client.allNetworks(index.options.callOptions).filter {
      $0.services.isEmpty && $0.name != ClusterNetwork.default.name
        && filter.passes(createdAt: $0.meta.createdAt, labels: $0.composeLabels)
    }
    return try await remove(unused) { _ = try await index.client.deleteNetwork($0, index.options.callOptions) }
      .map(\.name)
  }

  /// Whether the volume was last used by a project's service that is gone, and that `up` would bring back.
  static func isOfDownProject(_ volume: Warren_V1_Volume, beside services: [Warren_V1_Service]) -> Bool {
    volume.lastUsers.contains { user in
      !user.stack.isEmpty && !services.contains { $0.spec.name == user.serviceName && !$0.deleting }
    }
  }

  private func pruneVolumes(includingNamed: Bool) async throws -> [String] {
    let node = try node
    // Docker never prunes a volume with options, such as an NFS mount.
    let unused = try await index.client.allVolumes(index.options.callOptions).volumes.filter {
      $0.isPrunable(includingNamed: includingNamed) && $0.options.isEmpty && ["", node.rawValue].contains($0.nodeID)
        && !Self.isOfDownProject($0, beside: index.services)
        && filter.passes(createdAt: $0.meta.createdAt, labels: $0.composeLabels)
    }
    return try await remove(unused) {
      try await index.client.deleteVolume($0, index.options.callOptions).printNotes(about: $0)
    }.map(\.name)
  }

  private func pruneImages(freedBytes: inout Int64) async throws -> [String] {
    func prune(_ request: Warren_V1_PruneImagesRequest) async throws -> Warren_V1_PruneImagesResponse {
      try await index.client.call { try await $0.pruneImages(request, options: index.options.streamOptions) }
    }
    // Without a filter, the nodes also remove what failed pulls have left.
    var all = Warren_V1_PruneImagesRequest()
    all.nodeID = try node.rawValue
    all.dryRun = !filter.isEmpty
    let unused = try await prune(all)
    Terminal.warnings(unused.notes)
    var answers = all.dryRun ? [] : [unused]
    let chosen = unused.images.filter { all.dryRun && filter.passes(createdAt: $0.createdAt) }
    if !chosen.isEmpty {
      all.dryRun = false
      all.references = chosen.map(\.reference)
      answers.append(try await prune(all))
    }
    freedBytes += answers.map(\.freedBytes).reduce(0, +)
    return Set(answers.flatMap(\.images).map { "untagged: \($0.shortName)" }).sorted()
  }

  private func pruneBuilds(includingNamed: Bool) async throws -> [String] {
    await BuildahStore.pruneAll(includingNamed: includingNamed) { filter.passes(createdAt: $0.wire) }
  }

  /// Deletes the objects, and returns the deleted ones. Prints a note for an object that is already gone or in use.
  private func remove<Object>(_ objects: [Object], _ delete: (Object) async throws -> Void) async throws -> [Object] {
    var removed: [Object] = []
    for object in objects {
      do {
        try await delete(object)
        removed.append(object)
      } catch let error as WarrenError where [.notFound, .failedPrecondition].contains(error.code) {
        Terminal.notes([error.message])
      }
    }
    return removed
  }
}
