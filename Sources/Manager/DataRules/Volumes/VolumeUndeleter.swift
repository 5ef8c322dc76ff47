package import ClusterModel
package import ClusterStore
package import ManagerCore
import Orchestration

/// Brings a volume back from the trash: first its directory, then its record.
package enum VolumeUndeleter {
  /// Finds the directory by its id or name.
  package static func plan(
    _ text: String, newName: String, replaces: Bool, in view: StoreView, _ copier: VolumeCopier
  ) async throws -> UndeleteRequest {
    let trash = await VolumeInventory.trash(in: view, copier)
    // Prefer a directory with files: an empty directory was probably put in the trash by an earlier undelete.
    let found = trash.find(text)
    guard let (node, copy) = found.first(where: { !$0.copy.isEmpty }) ?? found.first else {
      let silent = trash.notes.map { "; \($0)" }.joined()
      throw WarrenError(
        .notFound,
        "the trash has no volume \(text.quoted)\(silent); it keeps data for 7 days; "
          + "see: warren volume list --deleted")
    }
    var request = UndeleteRequest(copy, on: node, newName: newName, replaces: replaces)
    if let rival = view.volume(named: request.name), let node = rival.nodeID {
      let copies = try? await copier.operations(on: node, for: rival.name).listVolumes(rival.dataID, withSizes: false)
      request.replacesEmpty = copies?.first?.isEmpty == true
    }
    return request
  }

  package static func start(_ request: UndeleteRequest, in transaction: inout StoreTransaction) throws -> OperationID {
    try transaction.view.refuseOutdated(request.node)
    // Another operation on the same directory could move it to the trash again.
    for other in transaction.view.operations where !other.isFinished {
      var held = other.garbage.map(\.dataID)
      if case .undeleteVolume(let running, _) = other.work { held.append(running.copy.dataID) }
      guard held.contains(request.copy.dataID) else { continue }
      throw WarrenError(.failedPrecondition, "the \(other.title) is under way; nothing was changed; try again")
    }
    var trial = StoreTransaction(base: transaction.view)
    _ = try record(request, now: .epoch, in: &trial)
    let operation = ClusterOperation(id: .random(), .undeleteVolume(request), subject: request.name)
    return try Operations.start(operation, in: &transaction)
  }

  /// Waits for the operation's end.
  /// - Parameter id: the operation's id, or the volume's id if the request was recorded by 0.3.0.
  package static func result(
    of id: String, _ context: OperationContext
  ) async throws -> (volume: VolumeID, notes: [String]) {
    guard case .undeleteVolume(let request, _) = context.store.view.operation(OperationID(id))?.work else {
      return (VolumeID(id), [])
    }
    let findings = try await context.findings(of: OperationID(id))
    let view = context.store.view
    let volume = try view.findVolume(request.name).id
    let notes = request.replacesEmpty ? [] : findings.map(\.text)
    return (volume, notes + VolumeUsage.conflicts(ofUsersOf: volume, in: view))
  }

  package static func perform(
    _ request: UndeleteRequest, as id: OperationID, _ context: OperationContext
  ) async throws {
    while context.isReconnecting(request.node) { try await context.pause() }
    let node = try context.nodes.operations(on: request.node, for: request.copy.name)
    var location = DataLocation(node: request.node, dataID: request.copy.dataID, volume: request.copy.name)
    // If the attempt is abandoned, the directory returns to the trash.
    location.trashed = request.copy
    try await context.advance(id) { $0.copies = [location] }
    try await node.restoreVolume(location.dataID)
    try await context.update { transaction in
      let replaced = try record(request, now: context.store.now(), in: &transaction)
      try transaction.advance(id) {
        $0.step = .cleaningUp
        $0.copies = []
        // Overwrite the list: an earlier attempt may have listed the directory that the volume now uses.
        $0.garbage = replaced
      }
    }
  }

  /// Records the undeleted volume, and returns the directories that it replaces.
  private static func record(
    _ request: UndeleteRequest, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [DataLocation] {
    try undelete(
      request.copy, on: request.node, as: request.newName, replaces: request.replaces || request.replacesEmpty,
      now: now, in: &transaction
    ).replaced.compactMap { $0.location(toTrash: true, now: now) }
  }

  /// Turns a directory from the trash back into a volume.
  /// - Parameter name: the new name, or nil to keep the old name. A renamed anonymous volume becomes a named volume.
  /// - Returns: the volume's id, and the records whose data it replaces.
  static func undelete(
    _ copy: VolumeCopy, on node: NodeID, as name: String?, replaces: Bool, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws -> (volume: VolumeID, replaced: [ClusterVolume]) {
    var record = ClusterVolume(id: .random(), name: name ?? copy.name)
    if name == nil {
      record.labels = copy.labels
      record.origin = copy.origin
      record.owner = copy.owner
    }
    try record.validate()
    try VolumeRecords.requireNoStackDeletion(of: record, in: transaction.view)
    let named = transaction.view.volume(named: record.name)
    let current = record.owner.flatMap { DataBindings(transaction.view)[.anonymous($0, on: node)] }
    let rivals = [current].compactMap(\.self).filter { $0.id != named?.id }
    for other in [named].compactMap(\.self) + rivals {
      try other.requireUnlocked()
      try other.requireOwnData(toBe: "given other data")
      guard other.hasData, !replaces, other.dataID != copy.dataID else { continue }
      throw WarrenError(
        .alreadyExists,
        "volume \(other.name) has other data now; nothing was changed; use --replace, which moves that to the trash, "
          + "or --name to get both")
    }
    if var named {
      named.owner = record.owner ?? named.owner
      record = named
    }
    try VolumeRecords.makeCurrent(record, data: copy.dataID, on: node, now: now, in: &transaction)
    for rival in rivals.compactMap({ transaction.view.volume($0.id) }) {
      try VolumeRecords.discard(rival, now: now, in: &transaction)
    }
    return (record.id, rivals + [named].compactMap(\.self).filter { $0.dataID != copy.dataID })
  }
}
