import ClusterModel
import ClusterStore
package import ManagerCore
import Orchestration

/// A loop on the leader that records in `ClusterNode.missingPaths` where a path that must exist does not. A node would
/// refuse such a task itself, but by then the task's predecessor has stopped.
package enum PathSurvey {
  private static let answerWait = Duration.seconds(5)

  package static func run(_ context: OperationContext, in loops: LoopContext) async {
    await LeaderLoop("survey-paths", in: loops).run(wakingOn: .matching { $0.mayChangeRequiredPaths }) {
      let view = loops.store.view
      let workers = view.nodes.filter(\.isWorker)
      let paths = workers.count > 1 ? requiredPaths(in: view) : []
      if paths.isEmpty, workers.allSatisfy(\.missingPaths.isEmpty) { return .done }
      let missing = await ask(workers.map(\.id), for: paths, context)
      try await context.update { try record(missing, of: paths, in: &$0) }
      if workers.contains(where: { $0.state == .ready && missing[$0.id] == nil }) { return .again(after: .seconds(1)) }
      if missing.values.allSatisfy(\.isEmpty) { return .done }
      // No change in the store shows that an operator has created a path. A new service or node ends this pause.
      _ = try? await withDeadline(.seconds(max(10, workers.count)), clock: loops.clock) { [store = loops.store] in
        await store.until(.matching { $0.mayChangeRequiredPaths }) {
          $0.services.stamp != view.services.stamp || $0.nodes.contains { $0.state != view.node($0.id)?.state }
        }
      }
      return .again(after: .milliseconds(100))
    }
  }

  /// Leaves out relative paths, whose services a deploy has tied to their node.
  static func requiredPaths(in view: StoreView) -> Set<String> {
    let specs = view.services.filter { $0.spec.mode != .global && !$0.spec.task.requiredPaths.isEmpty }.map(\.spec.task)
    if specs.isEmpty { return [] }
    let records = PathRecords(view.volumes)
    return Set(specs.flatMap { task in task.requiredPaths.filter { records.relativeRoot(of: $0, in: task) == nil } })
  }

  /// - Returns: the paths that each node lacks. A node that has not answered has no entry.
  private static func ask(_ nodes: [NodeID], for paths: Set<String>, _ context: OperationContext) async
    -> [NodeID: Set<String>]
  {
    await withTaskGroup(of: (NodeID, Set<String>?).self) { group in
      for node in nodes {
        group.addTask {
          if paths.isEmpty { return (node, []) }
          let data = try? await withDeadline(answerWait) {
            try await context.nodes.operations(on: node, for: "").surveyData(paths: paths.sorted(), dockerVolumes: nil)
          }
          return (node, data.map { data in paths.filter { data.paths[$0] == .missing } })
        }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
  }

  static func record(_ missing: [NodeID: Set<String>], of paths: Set<String>, in transaction: inout StoreTransaction)
    throws
  {
    let workers = transaction.view.nodes.filter(\.isWorker)
    let lacks = { (node: ClusterNode) in missing[node.id] ?? node.missingPaths.intersection(paths) }
    // If no node has a path, its task is placed all the same. That node says what is wrong, and retries.
    let nowhere = paths.filter { path in workers.allSatisfy { lacks($0).contains(path) } }
    for var node in workers where node.missingPaths != lacks(node).subtracting(nowhere) {
      node.missingPaths = lacks(node).subtracting(nowhere)
      try transaction.put(node)
    }
  }
}

extension StoreChange {
  fileprivate var mayChangeRequiredPaths: Bool {
    switch self {
    case .service(let old, let new):
      old?.revision != new?.revision && [old, new].contains { $0?.spec.task.requiredPaths.isEmpty == false }
    case .node(let old, let new):
      old?.state != new?.state || old?.description.startedAt != new?.description.startedAt
        || old?.availability != new?.availability
    default: false
    }
  }
}
