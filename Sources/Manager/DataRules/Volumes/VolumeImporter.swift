package import ClusterModel
import ClusterStore
package import ManagerCore

/// Writes a client's archive to a new directory, and then switches the volume to that directory.
package struct VolumeImporter: Sendable {
  /// The target node. If empty, the volume's own node, or else the one with the fewest tasks.
  package var requestedNode = ""
  package var replaces = false
  package var skipsTrash = false
  package var stripComponents = 0
  private let archive: ArchiveSource
  private let id = OperationID.random()

  package init(archive: @escaping ArchiveSource) { self.archive = archive }

  /// Runs the import within the client's RPC. The import is undone if the RPC ends before the new data is in place.
  package func run(into name: String, _ context: OperationContext) async throws -> (volume: VolumeID, notes: [String]) {
    let store = context.store
    let survey = await context.nodes.survey(paths: [], in: store.view)
    let (volume, node) = try await store.update { try plan(name, survey, in: $0.view) }
    let target = try context.nodes.operations(on: node, for: volume.name)
    context.activity.offer({ try await write(volume, to: target, on: node, $0) }, for: id)
    defer {
      context.activity.offer(nil, for: id)
      // Cancel the operation. It may be waiting for tasks to stop, and would not notice that the client is gone.
      if Task.isCancelled {
        Task { try? await store.update { try Operations.cancel(try $0.view.findOperation(id.rawValue), in: &$0) } }
      }
    }
    let operation = ClusterOperation(id: id, .importVolume(), subject: volume.name)
    _ = try await store.update { try Operations.start(operation, in: &$0) }
    return (volume.id, try await context.findings(of: id).map(\.text))
  }

  /// Performs the stored operation on the leader, using the upload stream that the client's RPC registered.
  package static func perform(_ operation: ClusterOperation, _ context: OperationContext) async throws {
    guard let upload = context.activity.takeUpload(for: operation.id) else {
      throw WarrenError(
        .unavailable, "the \(operation.title) lost its client or its leader; the volume is as it was; try again")
    }
    try await upload(context)
  }

  func plan(_ name: String, _ survey: DataSurvey, in view: StoreView) throws -> (ClusterVolume, NodeID) {
    let existing = try view.volumeIfAny(name)
    let volume = existing ?? ClusterVolume(id: .random(), name: name)
    if existing == nil { try volume.validate() }
    try volume.requireOwnData(toBe: "imported into")
    try VolumeRecords.requireNoStackDeletion(of: volume, in: view)
    if !replaces { try survey.requireNoData(of: volume, in: view) }
    let node = try node(for: volume, in: view)
    try view.refuseOutdated(node)
    return (volume, node)
  }

  private func node(for volume: ClusterVolume, in view: StoreView) throws -> NodeID {
    if let own = volume.nodeID ?? VolumeUsage.homes(ofUsersOf: volume.name, in: view).first {
      if requestedNode.isEmpty || requestedNode == own.rawValue { return own }
      let subject = volume.nodeID == nil ? "other data of the users of " : ""
      throw WarrenError(
        .failedPrecondition,
        "\(subject)volume \(volume.name) is on node \(own); leave --node out, or move or release the volume first")
    }
    if !requestedNode.isEmpty { return try view.findNode(requestedNode).idForVolumes() }
    if let node = view.emptiestNode(where: { $0.obstacleToVolumes == nil }) { return node }
    throw WarrenError(
      .failedPrecondition,
      "no node can take volume \(volume.name); none is a ready, active worker; see: warren node list")
  }

  private func write(
    _ planned: ClusterVolume, to target: any VolumeOperations, on node: NodeID, _ context: OperationContext
  ) async throws {
    let locked = try await context.lockVolumes(for: id, action: "imported") {
      planned.meta.version == 0 ? [] : [try $0.findVolume(planned.id.rawValue)]
    }.first
    // Check again, because the volume's first task may have started and written data meanwhile.
    if let locked, !replaces { try DataSurvey().requireNoData(of: locked, in: context.store.view) }
    var volume = planned
    volume.dataID = locked?.transfer?.dataID ?? planned.dataID
    volume.nodeID = node
    volume.hasData = true
    volume.usedAt = context.store.now()
    try await context.advance(id) {
      $0.step = .copying
      $0.copies = [DataLocation(node: node, dataID: volume.dataID, volume: volume.name)]
    }
    var order = VolumeImport(VolumeCopy(volume))
    order.stripComponents = stripComponents
    order.replaces = locked?.dataID
    let notes = try await target.importVolume(order, from: archive)
    try await context.update { transaction in
      let now = context.store.now()
      try transaction.advance(id) { operation in
        operation.step = .cleaningUp
        operation.copies = []
        if let old = locked?.location(toTrash: !skipsTrash, now: now) { operation.garbage.append(old) }
        operation.findings += notes.map { volume.finding(.updated, $0) }
      }
      guard let locked else {
        try VolumeRecords.create(volume, in: &transaction)
        return try Rebinding.keep(volume, in: &transaction)
      }
      try VolumeLocks.switchToCopy(of: locked, on: node, now: now, in: &transaction)
    }
  }
}
