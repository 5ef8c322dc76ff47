package import ClusterModel
import ClusterStore
import Logging

/// A loop on the leader that removes from the nodes the images that `ImageRetention` considers expired.
package struct ImageCollector: Sendable {
  /// Returns an interface for calling a node, or nil if the node has no session.
  package typealias Reach = @Sendable (NodeID) -> (any NodeOperations)?

  /// The least time between passes. A pass reads all services, so it does not run for each change.
  private static let interval = Duration.seconds(2)
  /// The time between passes while the store is unchanged. Such passes find the images that have expired with age.
  private static let idleInterval = Duration.seconds(60)

  private let loops: LoopContext
  private let reach: Reach

  package init(loops: LoopContext, reach: @escaping Reach) {
    self.loops = loops
    self.reach = reach
  }

  private var store: ClusterStore { loops.store }

  /// Runs until cancelled.
  package func run() async {
    var seen = store.view.index
    var sinceLastPass: Stopwatch?
    await LeaderLoop("collect-images", in: loops).run(wakingOn: [.image]) {
      if store.view.images.isEmpty { return .done }
      if seen != store.view.index || sinceLastPass?.elapsed ?? Self.idleInterval >= Self.idleInterval {
        seen = store.view.index
        sinceLastPass = Stopwatch(loops.clock)
        try await collect()
      }
      return .tick(every: Self.interval)
    }
  }

  func collect() async throws {
    let retention = ImageRetention(now: store.now())
    try await store.update(in: loops.term) { try retention.noteUses(in: &$0) }
    await withDiscardingTaskGroup { group in
      for (node, names) in retention.expired(in: store.view) where store.view.node(node)?.isOutdated == false {
        group.addTask {
          do { try await remove(names, from: node) } catch {
            loops.logger.warning("image.not-collected", metadata: ["node": "\(node)", "error": "\(error)"])
          }
        }
      }
    }
  }

  private func remove(_ names: [String], from node: NodeID) async throws {
    guard let operations = reach(node) else { return }
    let gone = try await withDeadline(.seconds(300), clock: loops.clock) { () -> Set<String> in
      let removed = try await operations.pruneImages(only: names).references
      if removed.count == names.count { return Set(names) }
      // An image that the node still lists was kept because it is in use. An image that is not listed is gone, whether
      // this call or another program removed it.
      return Set(names).subtracting(try await operations.listImages().map(\.reference))
    }
    try await store.update(in: loops.term) { try ImageRecords.forgetImages(gone, on: node, in: &$0) }
  }
}
