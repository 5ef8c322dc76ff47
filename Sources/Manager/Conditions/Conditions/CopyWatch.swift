import ClusterModel
import ClusterStore
package import ManagerCore
import NIOConcurrencyHelpers

/// Finds tasks whose copy of a read-only bind mount is outdated. A task may mount a copy of a relative path whose
/// original is on another node. The copy is outdated if it differs from that original.
package struct CopyWatch {
  private struct Copy {
    let task: TaskID
    let path: LivePath
    /// The stored value of each copied file, by the path of its original.
    let files: [String: SecretValue.ID]
    /// Whether the copy omits some files of the original, because nested mounts hide them.
    let isPartial: Bool
  }

  private static let interval = Duration.seconds(20)

  private let context: OperationContext
  private let reader: ConditionReader

  package init(_ context: OperationContext, reader: ConditionReader) {
    self.context = context
    self.reader = reader
  }

  /// Runs the loop until the task is cancelled. As long as no task mounts a copy, the loop queries no node.
  package func run(in loops: LoopContext) async {
    await LeaderLoop("compare-copies", in: loops).run {
      let view = context.store.view
      var outdated: [TaskID: [LivePath]] = [:]
      for (node, copies) in Dictionary(grouping: view.tasks.flatMap(Self.copies), by: \.path.nodeID) {
        for copy in await differing(copies, from: node, in: view) { outdated[copy.task, default: []].append(copy.path) }
      }
      reader.outdatedCopies.withLockedValue { $0 = outdated }
      return .tick(every: Self.interval)
    }
    reader.outdatedCopies.withLockedValue { $0 = [:] }
  }

  private static func copies(of task: ClusterTask) -> [Copy] {
    let container = task.spec.container
    guard !container.options.livePaths.isEmpty, task.isMeantToRun, task.run == nil, task.status.state == .running else {
      return []
    }
    let others = Set(container.options.livePaths.map(\.nodeID)).filter { $0 != task.nodeID }
    let targets = container.mounts.map(\.target) + container.secretReferences.map(\.reference.target)
    return others.flatMap(container.livePaths).map { path in
      var files: [String: SecretValue.ID] = [:]
      for config in container.configs where path.copyTargets.contains(config.target) {
        files[path.source + config.target.dropFirst(path.target.count)] = config.valueID
      }
      return Copy(task: task.id, path: path, files: files, isPartial: path.requiredPaths(among: targets).count > 1)
    }
  }

  /// Returns the copies that differ from their originals on `node`, or the previous result if `node` does not answer.
  private func differing(_ copies: [Copy], from node: NodeID, in view: StoreView) async -> [Copy] {
    let paths = Set(copies.flatMap { [$0.path.source] + $0.files.keys }).sorted()
    let answer = try? await withDeadline(.seconds(10)) { [context] in
      try await context.operations(on: node).surveyData(paths: paths, dockerVolumes: nil)
    }
    guard let answer else {
      let known = reader.outdatedCopies.withLockedValue { $0 }
      return copies.filter { view.node(node) != nil && known[$0.task]?.contains($0.path) == true }
    }
    var hashes: [SecretValue.ID: UInt32] = [:]
    for id in Set(copies.flatMap(\.files.values)) {
      hashes[id] = try? context.sealer.open(id, in: view).data?.stableHash
    }
    return copies.filter { copy in
      // If the original no longer exists, all tasks use the copy, so the copy cannot be outdated.
      guard let original = answer.usage[copy.path.source] else { return false }
      if !copy.isPartial, original.files != copy.files.count { return true }
      return copy.files.contains { path, value in
        guard let hash = answer.usage[path]?.contentHash else { return answer.paths[path] == .missing }
        return hashes[value].map { $0 != hash } == true
      }
    }
  }

  static func conditions(_ inputs: ConditionInputs) -> [Condition] {
    let tasks = inputs.outdatedCopies.keys.compactMap(inputs.view.task).filter(\.isMeantToRun)
    return Dictionary(grouping: tasks, by: \.serviceName).compactMap { name, tasks in
      let paths = tasks.flatMap { inputs.outdatedCopies[$0.id] ?? [] }
      guard let node = paths.map(\.nodeID).min() else { return nil }
      var condition = Condition(
        "copy-outdated", .warning, .service(name), since: inputs.now,
        summary: "service \(name) runs with a copy of \(Set(paths.map(\.source)).sorted().abridgedList) "
          + "that differs from the original on node \(node)",
        nextStep: "in the project's directory on \(node), run: warren compose restart")
      condition.services = [name]
      return condition
    }
  }
}
