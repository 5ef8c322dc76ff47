import ClusterModel
import ClusterStore
import FileCopy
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
    let boots = plan.services.map { context.store.view.node($0.node)?.description.bootID }
    try await cloneData(for: plan)
    for volume in plan.volumes where !volume.changes.isEmpty { try await changeFiles(in: volume) }
    let outcome: Outcome
    do {
      let run = try await copy.run(plan, patience: Self.patience, ports: ports)
      outcome = .passed(startTime: run.startTime, findings: run.findings + plan.skipped)
    } catch let failure as ContainerFailure {
      let view = context.store.view
      for (service, boot) in zip(plan.services, boots)
      where !view.isReady(service.node)
        || view.node(service.node).map({ $0.isRebooting || $0.description.bootID != boot }) != false
      {
        throw WarrenError(.failedPrecondition, "node \(service.node) went down during the rehearsal")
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
    try await context.clone(clones, for: id)
  }

  private func changeFiles(in volume: DrillVolumes.Volume) async throws {
    guard let nodeID = volume.record.nodeID else { return }
    let node = try context.operations(on: nodeID)
    let dataID = volume.record.dataID
    // A sync keeps the files that it replaces. Here they are only copies.
    let displaced = VolumeCopy(dataID: VolumeID.random().rawValue, name: "\(volume.record.name)-replaced")
    let made = (volume.original == nil ? [dataID] : []) + [displaced.dataID]
    try await context.advance(id) {
      $0.copies += made.map { DataLocation(node: nodeID, dataID: $0, volume: volume.source) }
    }
    if volume.original == nil {
      let emptyDirectory = TarMember(directory: "./").header + TarMember.endOfArchive
      _ = try await node.importVolume(VolumeImport(VolumeCopy(volume.record))) { try await $0(emptyDirectory) }
    }
    for (subpath, change) in volume.changes {
      var sync = change.sync(at: subpath)
      sync.dataID = dataID
      sync.isExclusive = true
      sync.displaced = displaced
      // A sync removes only the files that an earlier one has sent.
      let removed = sync.rules.filter { sync.files[$0.key] == nil }
      try await node.setSyncBase(removed.mapValues { _ in SyncedFile(.file) }, of: dataID)
      let report = try await node.syncFiles(sync) { try await $0(change.contents) }
      if !report.displaced.isEmpty { try await node.deleteVolume(displaced.dataID) }
    }
  }
}

extension OperationContext {
  private static let defaultFreeze = Duration.seconds(5)

  /// Copies live data on its nodes. The copies are deleted when the operation ends, unless the operation has cleared
  /// its `copies` list.
  @discardableResult
  func clone(_ clones: [DataClone], for id: OperationID) async throws -> [DataLocation] {
    let locations = clones.compactMap { clone in
      clone.source.nodeID.map { DataLocation(node: $0, dataID: clone.target.dataID, volume: clone.source.name) }
    }
    try await advance(id) { $0.copies = locations }
    let maxFreeze = store.view.backupDestinations.map(\.maxFreeze).max() ?? Self.defaultFreeze
    let yielding = CheckpointCopies(ofStack: try store.view.findOperation(id.rawValue).subject, self).yielding
    for case (let node?, let clones) in Dictionary(grouping: clones, by: \.source.nodeID) {
      activity.report(CopyProgress("copying the data on node \(node)"), of: id)
      try await operations(on: node).cloneData(clones, maxFreeze: maxFreeze, yielding: yielding)
    }
    return locations
  }
}
