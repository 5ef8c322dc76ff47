import ClusterModel
import ClusterStore
import ManagerCore

/// Tries a change on an isolated copy of the stack and its data.
///
/// Isolation alone makes some services fail, such as a tunnel that needs the internet. So a failure counts against the
/// change only if a copy of the unchanged stack passes.
struct Rehearsal {
  enum Outcome {
    case passed(startTime: Duration, findings: [Finding])
    /// The change caused the failure.
    case failed(ContainerFailure)
    /// The service's copy fails even without the change.
    case unfit(ContainerFailure)
  }

  /// How long after its start a container may be unhealthy or not yet listening. The limit is long, because the copied
  /// data needs crash recovery first, and a new image may then migrate it.
  static let patience = Duration.seconds(180)

  let context: OperationContext
  let id: OperationID
  /// The ports that the live tasks listen on, by service name.
  let ports: [String: Set<UInt16>]

  private var copy: DrillCopy { DrillCopy(context: context, id: id) }

  /// - Parameter control: the plan for the unchanged stack.
  /// - Throws: if the copy cannot be set up, which does not count against the change.
  func run(_ plan: DrillPlan, control: DrillPlan) async throws -> Outcome {
    let outcome = try await attempt(plan)
    guard case .failed(let failure) = outcome,
      control.services.contains(where: { $0.original.spec.name == failure.service })
    else { return outcome }
    guard case .failed(let unfit) = try await attempt(control) else { return outcome }
    return .unfit(unfit)
  }

  private func attempt(_ plan: DrillPlan) async throws -> Outcome {
    if plan.services.isEmpty { return .passed(startTime: .zero, findings: plan.skipped) }
    try await copy.requireMemory(for: plan)
    try await cloneData(for: plan)
    let outcome: Outcome
    do {
      let run = try await copy.run(plan, patience: Self.patience, ports: ports)
      outcome = .passed(startTime: run.startTime, findings: run.findings + plan.skipped)
    } catch let failure as ContainerFailure {
      if let lost = plan.services.first(where: { !context.store.view.isReady($0.node) }) {
        throw WarrenError(.failedPrecondition, "node \(lost.node) went down during the rehearsal")
      }
      guard failure.hasStarted else { throw WarrenError(.failedPrecondition, "the copy of \(failure.summary)") }
      outcome = .failed(failure)
    }
    try await copy.remove()
    return outcome
  }

  private func cloneData(for plan: DrillPlan) async throws {
    let clones = plan.volumes.compactMap { volume -> DataClone? in
      guard let original = volume.original else { return nil }
      var clone = DataClone(of: original, as: VolumeCopy(volume.record), fileName: volume.fileName)
      clone.isOverlay = volume.isOverlay
      return clone
    }
    try await context.clone(clones, needing: .resilience, for: id)
  }
}

extension OperationContext {
  private static let defaultFreeze = Duration.seconds(5)

  /// Copies live data on its nodes. The copies are deleted when the operation ends, unless the operation has cleared
  /// its `copies` list.
  @discardableResult
  func clone(_ clones: [DataClone], needing level: FeatureLevel, for id: OperationID) async throws -> [DataLocation] {
    let locations = clones.compactMap { clone in
      clone.source.nodeID.map { DataLocation(node: $0, dataID: clone.target.dataID, volume: clone.source.name) }
    }
    try await advance(id) { $0.copies = locations }
    let maxFreeze = store.view.backupDestinations.map(\.maxFreeze).max() ?? Self.defaultFreeze
    let yielding = CheckpointCopies(ofStack: try store.view.findOperation(id.rawValue).subject, self).yielding
    for case (let node?, let clones) in Dictionary(grouping: clones, by: \.source.nodeID) {
      activity.report(CopyProgress("copying the data on node \(node)"), of: id)
      try await operations(on: node, needing: level).cloneData(clones, maxFreeze: maxFreeze, yielding: yielding)
    }
    return locations
  }
}
