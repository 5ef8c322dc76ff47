package import ClusterModel
package import ClusterStore
package import ManagerCore

/// Deletes a volume: first its record, then its directory.
package struct VolumeDeletion: Sendable {
  package struct Outcome: Sendable {
    /// The id of the data in the trash; empty if the data did not go there.
    package var trashID = ""
    package var notes: [String] = []
  }

  package let volume: ClusterVolume
  private let location: DataLocation?
  private let standbyNode: NodeID?
  private var operation: OperationID?

  /// Removes the record, and starts an operation that disposes of the directory.
  package init(
    _ name: String, toTrash: Bool, force: Bool, _ context: OperationContext, in transaction: inout StoreTransaction
  ) throws {
    volume = try transaction.view.findVolume(name)
    location = volume.location(toTrash: toTrash, now: context.store.now())
    standbyNode = toTrash ? nil : transaction.view.standbyGroup(of: volume.id)?.standbyNode
    try VolumeRecords.delete(volume, now: context.store.now(), in: &transaction)
    guard let location else { return }
    guard context.nodes.isConnected(location.node) else {
      if force || volume.isPath || !volume.hasData { return }
      throw WarrenError(
        .failedPrecondition,
        "volume \(volume.name) is on node \(location.node), which cannot be reached; nothing was deleted; "
          + "use --force to forget it and leave its data there")
    }
    if !force, !volume.isPath, volume.hasData { try transaction.view.refuseOutdated(location.node) }
    var stored = ClusterOperation(id: .random(), .deleteVolume, subject: volume.name)
    stored.garbage = [location]
    operation = try Operations.start(stored, in: &transaction)
  }

  /// Waits until the directory is trashed or deleted. Without a stored operation the node is asked only once, and a
  /// directory that remains shows up as an unknown volume.
  package func finish(_ context: OperationContext) async throws -> Outcome {
    guard let location else { return Outcome() }
    let findings: [Finding]
    if let operation {
      findings = try await context.findings(of: operation)
    } else {
      findings = await Self.dispose(of: location, context)
    }
    var outcome = volume.isPath || !volume.options.isEmpty ? Outcome() : Self.outcome(of: findings, at: location)
    if let node = standbyNode {
      outcome.notes.append("its standby on node \(node) may go to the trash; see: warren volume list --deleted")
    }
    return outcome
  }

  /// Deletes a volume directory that has no record. If `toTrash` is false, this can also delete a directory from the
  /// trash. Nothing is written to the store, so this works on a full disk.
  package static func deleteUnrecorded(
    _ id: String, toTrash: Bool, _ context: OperationContext, in currentView: () async throws -> StoreView
  ) async throws -> Outcome {
    let nodes = context.nodes
    let trashed = toTrash ? [] : await VolumeInventory.trash(in: context.store.view, nodes).find(id)
    for (node, copy) in trashed { try await nodes.operations(on: node, for: copy.name).deleteVolume(copy.dataID) }
    guard trashed.isEmpty else { return Outcome() }
    let (node, copy) = try await VolumeInventory.findUnknown(id, nodes, in: currentView)
    try RestoreWait.refuse("delete the unknown data of volume \(copy.name)", in: context.store.view)
    var location = DataLocation(node: node, dataID: copy.dataID, volume: copy.name)
    if toTrash { location.trashed = copy }
    location.trashed?.deletedAt = context.store.now()
    let outcome = outcome(of: await dispose(of: location, context), at: location)
    if let problem = outcome.notes.first { throw WarrenError(.failedPrecondition, problem) }
    return outcome
  }

  /// Disposes of the directory in a task of its own, so that the caller's cancellation does not stop it.
  private static func dispose(of location: DataLocation, _ context: OperationContext) async -> [Finding] {
    location.findings(on: await Task { await context.nodes.dispose(of: location) }.value)
  }

  private static func outcome(of findings: [Finding], at location: DataLocation) -> Outcome {
    findings.first?.kind == .kept ? Outcome(trashID: location.dataID) : Outcome(notes: findings.map(\.text))
  }
}
