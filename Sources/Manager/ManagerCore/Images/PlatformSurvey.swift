package import ClusterModel
import ClusterStore
import OCI
import Orchestration

/// Records in `ClusterNode.imageSupport` which images each node can run, if the workers have different architectures.
///
/// A node would itself reject an image for another platform, but by then the task's new volumes are tied to that node.
/// So a deploy checks the images first. A loop checks the nodes and images that are added outside a deploy.
package struct PlatformSurvey: Sendable {
  /// Kept short, so that an unreachable registry does not delay deploys for long.
  private static let timeout = Duration.seconds(5)
  /// How many results are kept for images that no service uses. A deploy may be about to use those images.
  private static let mostUnused = 64

  private let context: OperationContext

  package init(_ context: OperationContext) { self.context = context }

  /// Runs until cancelled.
  package func run(in loops: LoopContext) async {
    // Only a node change can make the survey necessary, so watch only the nodes until it is needed.
    guard await context.store.until([.node], { _ in isNeeded }) else { return }
    await LeaderLoop("survey-platforms", in: loops).run(wakingOn: .matching { $0.mayChangeImageSupport }) {
      guard isNeeded else { return .done }
      for node in context.store.view.nodes where node.isWorker {
        while context.isReconnecting(node.id) { try await context.pause() }
      }
      try await ask(about: context.store.view.services.map(\.spec), repeatingRefusals: false)
      return .done
    }
  }

  /// - Parameter repeatingRefusals: whether to recheck an image that was found unsupported, in case a build for the
  ///   missing platform has been pushed since.
  package func ask(about specs: [ServiceSpec], repeatingRefusals: Bool = true) async throws {
    guard isNeeded else { return }
    let view = context.store.view
    let workers = view.nodes.filter { context.nodes.isConnected($0.id) && !$0.isOutdated }.sorted(on: \.id)
    let answers = await withTaskGroup(of: (architecture: String, image: String, isSupported: Bool?).self) { group in
      for (architecture, nodes) in Dictionary(grouping: workers, by: \.description.architecture) {
        // Ask only nodes that are allowed to run the service, because the query carries the registry's login.
        let wanted = specs.filter { spec in nodes.contains { spec.task.placement.allows($0.id, $0) } }
        for spec in wanted.distinct(by: \.task.container.image) {
          let container = spec.task.container
          let allowed = nodes.filter { spec.task.placement.allows($0.id, $0) }
          group.addTask {
            let answer = try? await withDeadline(Self.timeout, clock: context.clock) {
              try await isSupported(container, on: allowed, repeatingRefusals: repeatingRefusals)
            }
            return (architecture, container.image, answer)
          }
        }
      }
      return await group.reduce(into: [String: [String: Bool]]()) {
        $0[$1.architecture, default: [:]][$1.image] = $1.isSupported
      }
    }
    // Write in a detached task, outside the client's call, so that a dry run leaves no audit record.
    try await Task.detached { [context] in
      try await context.store.update { try Self.record(answers, on: workers.map(\.id), in: &$0) }
    }.value
  }

  /// Whether the workers have different architectures, or a node has a stored "unsupported" result. Without a new
  /// survey, such a result would block tasks forever.
  private var isNeeded: Bool {
    struct Need { let isNeeded: Bool }
    return context.store.view.nodes.derived { nodes in
      let workers = nodes.filter(\.isWorker)
      let isMixed = Set(workers.map(\.description.architecture)).count > 1
      return Need(isNeeded: isMixed || workers.contains { $0.imageSupport.values.contains(false) })
    }.isNeeded
  }

  /// - Parameter nodes: the connected workers of one architecture.
  private func isSupported(
    _ container: ContainerSpec, on nodes: [ClusterNode], repeatingRefusals: Bool
  ) async throws -> Bool? {
    let view = context.store.view
    let name = try ImageReference(container.image).description
    // A node can pass on a loaded image only for the platform that it has unpacked, so architectures must match.
    if let record = view.images[Identifier(name)] {
      let loaded = record.nodes.compactMap(view.node).map(\.description.architecture)
      if loaded.isEmpty || nodes.contains(where: { loaded.contains($0.description.architecture) }) { return true }
      // The record describes only the last load. A node of this architecture may have loaded the same name before.
      for node in nodes {
        let images = try await context.operations(on: node.id).listImages()
        if images.contains(where: { $0.reference == name }) { return true }
      }
      return false
    }
    if let known = nodes.compactMap({ $0.imageSupport[container.image] }).first, known || !repeatingRefusals {
      return known
    }
    guard container.options.pullPolicy != .never, let node = nodes.first else { return nil }
    let login = try context.sealer.login(for: name, in: view)
    return try await context.operations(on: node.id).hasPlatform(of: name, login: login)
  }

  /// - Parameter answers: whether each image is supported, keyed by architecture and then by image.
  private static func record(
    _ answers: [String: [String: Bool]], on nodes: [NodeID], in transaction: inout StoreTransaction
  ) throws {
    let used = Set(transaction.view.services.map(\.spec.task.container.image))
    for old in nodes.compactMap(transaction.view.node) {
      var node = old
      if node.imageSupport.count > used.count + mostUnused {
        node.imageSupport = node.imageSupport.filter { used.contains($0.key) }
      }
      node.imageSupport.merge(answers[node.description.architecture] ?? [:]) { $1 }
      if node != old { try transaction.put(node) }
    }
  }
}

extension StoreChange {
  fileprivate var mayChangeImageSupport: Bool {
    switch self {
    case .service(let old, let new?):
      old?.spec.task.container.image != new.spec.task.container.image
        || old?.spec.task.placement != new.spec.task.placement
    case .node(let old, let new?):
      old?.state != new.state || old?.labels != new.labels || old?.description.underlay != new.description.underlay
        || old?.isOutdated != new.isOutdated
    case .image(let old, let new): old?.nodes != new?.nodes
    default: false
    }
  }
}
