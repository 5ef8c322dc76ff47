import ClusterModel
import ClusterStore
package import ManagerCore
import OCI

/// Keeps the nodes' local image tags pointing at the right digests. This matters because a service that is recreated
/// with `down` and `up` runs whichever image the tag points to on its node.
package struct NodeTags: Sendable {
  private static let timeout = Duration.seconds(30)

  private let context: OperationContext

  package init(_ context: OperationContext) { self.context = context }

  private var workers: [NodeID] { context.store.view.nodes.filter(\.isWorker).map(\.id) }

  /// Points the nodes' tags at the new digests, after a successful update.
  /// - Returns: a finding for each tag that could not be moved.
  func follow(_ changes: [StackUpdate.Change]) async -> [Finding] {
    var findings: [Finding] = []
    let moved = changes.filter { !["", $0.oldDigest].contains($0.newDigest) && !$0.image.contains("@") }
    for change in moved.distinct(by: \.image) {
      let image = change.image
      // Skip a loaded image: it has not come from a registry, and other nodes may have their own build of it.
      if context.store.view.imageRecord(of: image, pinnedTo: change.newDigest) != nil { continue }
      for node in workers {
        do { try await call(node) { try await move(image, to: change.newDigest, on: node, $0) } } catch {
          let text = "node \(node) may keep an older \(image); run: warren image pull \(image) --node \(node)"
          findings.append(Finding(.kept, ObjectName(.service, change.service), on: node, text: text))
        }
      }
    }
    return findings
  }

  /// Before a stack is deleted, points the nodes' tags back at the images that it runs. A rollback or another stack's
  /// update may have left a tag on an image that this stack rejected or replaced. Tags that the user pulled are kept.
  package func restore(beforeDeleting stack: String) async {
    let view = context.store.view
    let tags = view.services(ofStack: stack).compactMap { RunningTag(of: $0, in: view) }
    if tags.isEmpty { return }
    for node in workers {
      // A node that is down must not hold up the deletion.
      try? await call(node) { operations in
        for image in try await operations.listImages() {
          guard let tag = tags.first(where: { $0.name == image.reference && $0.formerDigests.contains(image.digest) })
          else { continue }
          try await move(tag.name, to: tag.digest, on: node, operations)
        }
      }
    }
  }

  private func move(_ image: String, to digest: String, on node: NodeID, _ operations: any NodeOperations) async throws
  {
    let known = context.store.view.imageRecords(named: image)
    try await operations.moveTag(to: ContainerSpec(image: image).image(pinnedTo: digest))
    if known.isEmpty { return }
    let images = try await operations.listImages()
    try await context.store.update { try ImageRecords.noteMove(of: known, on: node, to: images, in: &$0) }
  }

  private func call(_ node: NodeID, _ body: @escaping @Sendable (any NodeOperations) async throws -> Void) async throws
  {
    try await withDeadline(Self.timeout, clock: context.clock) {
      while context.isReconnecting(node) { try await context.pause() }
      try await body(try context.operations(on: node))
    }
  }
}

/// The tag of a service that has rejected or replaced other images of that tag.
private struct RunningTag {
  let name: String
  let digest: String
  let formerDigests: Set<String>

  init?(of service: ClusterService, in view: StoreView) {
    let image = service.spec.task.container.image
    guard service.pulledDigest.isEmpty, let digest = service.imageDigest, let name = try? ImageReference(image) else {
      return nil
    }
    let tried = ImageChecks.last(of: service, in: view)?.triedDigests ?? []
    // An image that came by `pull` and `up` is known only from the revisions. It keeps the tag if it was loaded, or if
    // another service runs it, whose own `down` and `up` would otherwise go back to an older image.
    let deployed = Set(service.imageDigests.values).filter { former in
      view.imageRecord(of: image, pinnedTo: former) == nil && !view.services.contains { $0.imageDigest == former }
    }
    self.name = name.description
    self.digest = digest
    formerDigests = deployed.union(tried).subtracting([digest])
    if formerDigests.isEmpty { return nil }
  }
}
