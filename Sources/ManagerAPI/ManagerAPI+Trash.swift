import ClusterModel
import ClusterStore
package import GRPCCore
import Manager
import WarrenAPI
package import WarrenProto

/// Deletes volumes, and brings them back. Only the nodes know what is in their trash, so it survives a restore.
extension ManagerAPI {
  private struct Trash {
    var entries: [(node: NodeID, copy: VolumeCopy)] = []
    var silent: [NodeID] = []

    /// The one with this id, else those with this name. The one that was deleted last comes first.
    func find(_ text: String) -> [(node: NodeID, copy: VolumeCopy)] {
      let byID = entries.filter { $0.copy.dataID == text.asDataID }
      let found = byID.isEmpty ? entries.filter { $0.copy.name.lowercased() == text.lowercased() } : byID
      return found.sorted { $0.copy.deletedAt ?? .epoch > $1.copy.deletedAt ?? .epoch }
    }
  }

  /// The record goes first. If the node then fails, its data is listed as unknown.
  package func deleteVolume(
    request: Warren_V1_DeleteVolumeRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteVolumeResponse {
    let view = try await currentView()
    if !request.requestID.isEmpty, view.request(Identifier(request.requestID)) != nil { return .init() }
    guard try view.volumeIfAny(request.id) != nil else { return try await deleteUnrecorded(request, in: view) }
    let removed = try await store.update { transaction -> ClusterVolume? in
      if try transaction.outcome(of: "DeleteVolume", requestID: request.requestID) != nil { return nil }
      let volume = try transaction.view.findVolume(request.id)
      try transaction.delete(volume, now: store.now())
      if let node = volume.nodeID, volume.hasData, !volume.isPath, !request.force,
        (try? copier.operations(on: node, for: volume.name)) == nil
      {
        throw WarrenError(
          .failedPrecondition,
          "volume \(volume.name) is on node \(node), which cannot be reached; nothing was deleted; "
            + "use --force to forget it and leave its data there")
      }
      try transaction.remember("DeleteVolume", requestID: request.requestID, object: volume.id.rawValue)
      return volume
    }
    guard let removed, let location = removed.location(toTrash: !request.now, now: store.now()) else { return .init() }
    let result = await Task { await copier.dispose(of: location, in: view) }.value
    var answer: Warren_V1_DeleteVolumeResponse =
      removed.isPath || !removed.options.isEmpty ? .init() : Self.answer(result, location)
    if request.now, let node = view.standbyGroup(of: removed.id)?.standbyNode {
      answer.notes.append("its standby on node \(node) may go to the trash; see: warren volume list --deleted")
    }
    return answer
  }

  /// An unknown volume, or with `now` one in the trash.
  private func deleteUnrecorded(
    _ request: Warren_V1_DeleteVolumeRequest, in view: StoreView
  ) async throws -> Warren_V1_DeleteVolumeResponse {
    let trashed = request.now ? await trash(in: view).find(request.id) : []
    for (node, copy) in trashed { try await copier.operations(on: node, for: copy.name).deleteVolume(copy.dataID) }
    guard trashed.isEmpty else { return .init() }
    let unknown = try await unknownVolume(request.id)
    var location = DataLocation(node: NodeID(unknown.nodeID), dataID: unknown.dataID, volume: unknown.name)
    if !request.now {
      location.trashed = VolumeCopy(wire: unknown)
      location.trashed?.deletedAt = store.now()
    }
    let result = await copier.dispose(of: location, in: view)
    if case .left = result, let note = location.note(on: result) { throw WarrenError(.failedPrecondition, note) }
    return Self.answer(result, location)
  }

  /// The directory leaves the trash first. If the manager then fails, it is listed as unknown.
  package func undeleteVolume(
    request: Warren_V1_UndeleteVolumeRequest, context: ServerContext
  ) async throws -> Warren_V1_UndeleteVolumeResponse {
    let view = try await currentView()
    if let record = view.request(Identifier(request.requestID)) {
      return try .with { $0.volume = try answer(VolumeID(record.objectID)) }
    }
    let trash = await trash(in: view)
    // An empty directory is what an undelete has replaced, not what anyone wants back.
    let found = trash.find(request.id)
    guard let (node, copy) = found.first(where: { !$0.copy.isEmpty }) ?? found.first else {
      let silent = trash.silent.map { "; node \($0) did not answer" }.joined()
      throw WarrenError(
        .notFound,
        "the trash has no volume \(request.id.quoted)\(silent); it keeps data for 7 days, unless its disk runs short; "
          + "see: warren volume list --deleted")
    }
    let name = request.name.isEmpty ? nil : request.name
    // What a deploy has made empty since is not worth a refusal.
    let rival = view.volume(named: name ?? copy.name)
    let isRivalEmpty = if let rival { await hasNoFiles(rival) } else { false }
    let replaces = request.replace || isRivalEmpty
    var trial = StoreTransaction(base: view)
    _ = try trial.undelete(copy, on: node, as: name, replaces: replaces, now: store.now())
    // In a task of its own, so that a client that goes away leaves no half of it.
    return try await Task {
      try await copier.operations(on: node, for: copy.name).restoreVolume(copy.dataID)
      let (id, replaced) = try await store.update { transaction in
        let outcome = try transaction.undelete(copy, on: node, as: name, replaces: replaces, now: store.now())
        try transaction.remember("UndeleteVolume", requestID: request.requestID, object: outcome.volume.rawValue)
        return outcome
      }
      var response = Warren_V1_UndeleteVolumeResponse()
      let notes = await dispose(of: replaced, toTrash: true)
      if !isRivalEmpty { response.notes = notes }
      response.notes += store.view.conflicts(ofUsersOf: id)
      response.volume = try answer(id)
      return response
    }.value
  }

  private func hasNoFiles(_ volume: ClusterVolume) async -> Bool {
    guard let node = volume.nodeID, let operations = try? copier.operations(on: node, for: volume.name),
      let copies = try? await operations.listVolumes(volume.dataID, withSizes: false)
    else { return false }
    return copies.first?.isEmpty == true
  }

  /// Of the directories that these records named before a transaction replaced them, also when the caller has gone.
  /// - Returns: what has become of them, for people.
  func dispose(of volumes: [ClusterVolume], toTrash: Bool) async -> [String] {
    await Task {
      var notes: [String] = []
      for location in volumes.compactMap({ $0.location(toTrash: toTrash, now: store.now()) }) {
        let result = await copier.dispose(of: location, in: store.view)
        if let note = location.note(on: result) { notes.append(note) }
      }
      return notes
    }.value
  }

  func listTrash(
    _ request: Warren_V1_ListVolumesRequest, in view: StoreView
  ) async throws -> Warren_V1_ListVolumesResponse {
    let trash = await trash(in: view, withSizes: request.sizes)
    let all = trash.entries.map { node, copy in
      var answer = copy.wire
      answer.id = view.id(ofDirectory: copy.dataID)
      answer.nodeID = node.rawValue
      return answer
    }
    let (page, next) = try Pager(request.page).page(all, by: { "\($0.id)/\($0.nodeID)" }, wire: { $0 })
    return .with {
      $0.volumes = page
      $0.nextPageToken = next
      $0.notes = trash.silent.map { "node \($0) did not answer" }
    }
  }

  private func trash(in view: StoreView, withSizes: Bool = false) async -> Trash {
    await withTaskGroup(of: (NodeID, [VolumeCopy]?).self) { group in
      for node in view.nodes where node.roles.contains(.worker) && node.description.featureLevel >= .dataRecords {
        group.addTask {
          let copies = try? await withDeadline(.seconds(withSizes ? 15 : 5)) {
            try await copier.operations(on: node.id, for: "").listTrash(withSizes: withSizes)
          }
          return (node.id, copies)
        }
      }
      var trash = Trash()
      for await (node, copies) in group {
        if let copies { trash.entries += copies.map { (node, $0) } } else { trash.silent.append(node) }
      }
      trash.silent.sort()
      return trash
    }
  }

  private static func answer(_ result: DisposalResult, _ location: DataLocation) -> Warren_V1_DeleteVolumeResponse {
    .with {
      if result == .trashed {
        $0.trashID = location.dataID
      } else if let note = location.note(on: result) {
        $0.notes = [note]
      }
    }
  }
}
