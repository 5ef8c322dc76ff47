package import ClusterModel
package import ClusterStore
import ManagerCore
import OCI
import Orchestration

/// The image that a service or a job needs now, and the nodes that should have it. Pure.
package struct ImageNeed: Sendable {
  /// A node with the value `false` gets no spare copies. It is a label, so that it can be set before an upgrade.
  package static let optOutLabel = "io.warren.spare-images"

  package let service: ClusterService
  /// The normalised reference.
  package let name: String
  /// Empty until a task has resolved the tag.
  package let digest: String
  package let record: ImageRecord?
  /// Whether the image came from an archive. One that was imported directly into containerd has no record.
  package let isLoaded: Bool
  /// The nodes that have a task of the service, and so get the image by themselves.
  let runners: Set<NodeID>
  /// The groups of the service's data. Their standbys' nodes get the image whatever their labels say.
  package var groups: [StandbyGroup] = []
  /// Whether the service has started, and no update is under way. Until then a spare copy would slow the deploy down.
  private let isSettled: Bool

  /// Nil if the service's image has no valid name.
  package init?(of service: ClusterService, in view: StoreView) {
    guard let name = try? ImageReference(service.spec.task.container.image).description else { return nil }
    let digest = service.imageDigest ?? ""
    let statuses = view.tasksAndRuns(ofService: service.id).filter { $0.revision == service.revision }.map(\.status)
    let named = view.imageRecord(of: service)
    // Loading another image under the name of a pulled one changes no service before its next deploy.
    let runsPulled = !digest.isEmpty && statuses.contains { !$0.isImageLoaded && $0.imageDigest == digest }
    let record = runsPulled && named?.digests.contains(digest) != true ? nil : named
    self.service = service
    self.name = name
    self.digest = digest
    pinnedName = ContainerSpec(image: name).image(pinnedTo: digest)
    self.record = record
    isLoaded = record != nil || statuses.contains { $0.isImageLoaded || $0.state == .running && $0.imageDigest.isEmpty }
    runners = Set(view.wantedTasks(of: service).compactMap(\.nodeID).filter { view.isReady($0) })
    let hasStarted = service.spec.schedule != nil || statuses.contains { $0.isUp || !$0.imageDigest.isEmpty }
    isSettled = hasStarted && service.isMeantToRun && service.rollout?.state != .running
  }

  /// Whether the image is one of its registry, whose digest is known.
  package var isPulled: Bool { !isLoaded && !digest.isEmpty }
  package var mayPull: Bool { service.spec.task.container.options.pullPolicy != .never }
  /// The exact name that a task will look for.
  package let pinnedName: String
  /// Equal for the services that need the same image.
  var key: String { "\(pinnedName) \(record?.digests.min() ?? "")" }
  package var standbyNodes: Set<NodeID> { Set(groups.compactMap(\.standbyNode)) }

  /// Whether a task would find the image among these.
  package func isAmong(_ images: [NodeImage]) -> Bool {
    images.contains { image in
      guard image.reference == name || image.reference == pinnedName else { return false }
      return image.digest == digest || !isPulled && record?.matches(image) ?? true
    }
  }

  /// The nodes that may get a spare copy, the best first. None if two nodes that could run the image have it.
  /// - Parameters:
  ///   - holders: the nodes that have the image.
  ///   - spareCount: the spare copies on a node. Each may become a task there.
  package func spareNodes(beside holders: Set<NodeID>, in view: StoreView, spareCount: (NodeID) -> Int = { _ in 0 })
    -> [NodeID]
  {
    guard isSettled, runners.count < 2, record != nil || isPulled && mayPull else { return [] }
    let able = holders.compactMap(view.node).filter(couldRun).map(\.id)
    let covered = runners.union(standbyNodes).union(able).filter { view.isReady($0) }
    guard covered.count < 2 else { return [] }
    // A node passes an image on only for its own platform.
    let platforms = Set((record?.nodes ?? holders).compactMap(view.node).map(\.description.architecture))
    let nodes = view.nodes.filter { node in
      !covered.contains(node.id) && Self.takesSpares(node) && couldRun(node)
        && (record == nil || platforms.contains(node.description.architecture))
    }
    // The scheduler prefers the node with the fewest tasks too.
    let ranks = nodes.map { node -> (Int, Int, NodeID) in
      let tasks = view.tasks(onNode: node.id).count(where: \.isMeantToRun)
      return (platforms.contains(node.description.architecture) ? 0 : 1, tasks + spareCount(node.id), node.id)
    }
    return ranks.sorted { $0 < $1 }.map(\.2)
  }

  /// The new value of `ClusterService.spareImageNode`.
  package func spareImageNode(among holders: @autoclosure () -> Set<NodeID>, in view: StoreView) -> NodeID? {
    guard isPulled, runners.count < 2 else { return nil }
    // The replacement of a lost task may not have been placed yet.
    if runners.isEmpty { return service.spareImageNode }
    let able = holders().subtracting(runners).filter { view.node($0).map(couldRun) == true }
    return able.first { $0 == service.spareImageNode } ?? able.min()
  }

  /// Whether the node could run the service once it is up and has room.
  private func couldRun(_ node: ClusterNode) -> Bool {
    guard !node.leaving, node.availability == .active, !node.isOutdated else { return false }
    return Fit([ClusterTask(nextOf: service, slot: 1)]).obstacle(on: node, waiving: [.state]) == nil
  }

  private static func takesSpares(_ node: ClusterNode) -> Bool {
    node.state == .ready && node.runtimeProblem.isEmpty && !node.isShortOfSpace
      && node.labels[optOutLabel]?.lowercased() != "false"
  }
}
