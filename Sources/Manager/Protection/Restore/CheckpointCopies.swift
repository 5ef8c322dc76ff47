import ClusterModel
import ClusterStore
package import ManagerCore

/// The copies of a stack's data that its history refers to. They are in the nodes' trash, which may delete them.
package struct CheckpointCopies: Sendable {
  private let checkpoints: [(deploy: UInt64, checkpoint: DataCheckpoint)]
  private let context: OperationContext

  package init(ofStack name: String, _ context: OperationContext) {
    let view = context.store.view
    let deploys = view.stack(name).map(view.deploys) ?? []
    checkpoints = deploys.compactMap { deploy in deploy.checkpoint.map { (deploy.number, $0) } }
    self.context = context
  }

  /// The copies that give way to a new one: all but the newest, which stays until the new one exists.
  var yielding: [String] {
    checkpoints.map(\.checkpoint).sorted(on: \.takenAt).dropLast().flatMap(\.copies).map(\.dataID)
  }

  /// The deploys of which a node says that it lacks a copy. A node that does not answer may still have its copies.
  package func deploysWithLostCopies() async -> Set<UInt64> {
    var lost: Set<UInt64> = []
    for node in Set(checkpoints.flatMap(\.checkpoint.copies).map(\.node)) {
      let trash = try? await withDeadline(.seconds(3), clock: context.clock) {
        try await context.operations(on: node).listTrash(withSizes: false)
      }
      guard let ids = trash?.map(\.dataID) ?? (context.store.view.node(node) == nil ? [] : nil) else { continue }
      for (deploy, checkpoint) in checkpoints
      where checkpoint.copies.contains(where: { $0.node == node && !ids.contains($0.dataID) }) {
        lost.insert(deploy)
      }
    }
    return lost
  }
}
