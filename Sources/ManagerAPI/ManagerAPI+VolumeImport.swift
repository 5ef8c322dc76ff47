import ClusterModel
import ClusterStore
package import GRPCCore
import Manager
import WarrenAPI
package import WarrenProto

/// An import lives as long as the client's call. It writes a new directory, and then switches the volume to that.
extension ManagerAPI {
  package func importVolume(
    request: RPCAsyncSequence<Warren_V1_ImportVolumeRequest, any Error>, context: ServerContext
  ) async throws -> Warren_V1_ImportVolumeResponse {
    let requests = SerialIterator<RPCAsyncSequence<Warren_V1_ImportVolumeRequest, any Error>>(
      request.makeAsyncIterator())
    let first = try await requests.next() ?? .init()
    let archive: ArchiveSource = { write in
      var next: Warren_V1_ImportVolumeRequest? = first
      while let message = next {
        if !message.chunk.isEmpty { try await write(Array(message.chunk)) }
        if message.end { return }
        next = try await requests.next()
      }
      throw WarrenError(.invalidArgument, "the archive was cut off; nothing was imported; send it again")
    }
    let survey = await survey(store.view.supports(.dataRecords) ? [] : nil)
    let view = try await currentView()
    let existing = try view.volumeIfAny(first.name)
    var volume = existing ?? ClusterVolume(id: .random(), name: first.name)
    if existing == nil { try volume.validate() }
    try volume.requireOwnData(toBe: "imported into")
    if !first.replace { try survey.requireNoData(of: volume, in: view) }
    let node = try importNode(first, existing, in: view)
    if first.stripComponents > 0, view.node(node)?.description.featureLevel ?? .base < .dataRecords {
      throw WarrenError(.failedPrecondition, "node \(node) cannot strip components; upgrade Warren there")
    }
    volume.usedAt = store.now()
    var order = VolumeImport(VolumeCopy(volume))
    order.stripComponents = Int(first.stripComponents)
    order.replaces = existing?.dataID
    let notes = try await context.whileConnected { [volume, order] in
      guard existing == nil else { return try await replace(volume, on: node, order, first, archive) }
      let notes = try await copier.operations(on: node, for: volume.name).importVolume(order, from: archive)
      try await store.update { transaction in
        var volume = volume
        volume.nodeID = node
        volume.hasData = true
        try transaction.create(volume)
      }
      return notes
    }
    return try .with {
      $0.volume = try answer(volume.id)
      $0.notes = notes
    }
  }

  private func replace(
    _ volume: ClusterVolume, on node: NodeID, _ order: VolumeImport, _ request: Warren_V1_ImportVolumeRequest,
    _ archive: @escaping ArchiveSource
  ) async throws -> [String] {
    let target = try copier.operations(on: node, for: volume.name)
    var notes: [String] = []
    var replaced: [ClusterVolume] = []
    try await store.withLockedVolumes("imported", in: overview().term) {
      [try $0.view.findVolume(volume.id.rawValue)]
    } _: { volumes in
      try await switchToCopies(of: volumes, on: node) { volume in
        // Its first task may have started meanwhile.
        if !request.replace { try DataSurvey().requireNoData(of: volume, in: store.view) }
        var order = order
        order.volume.dataID = volume.transfer?.dataID ?? ""
        notes = try await target.importVolume(order, from: archive)
        return true
      }
      replaced = volumes
    }
    return notes + (await dispose(of: replaced, toTrash: !request.now))
  }

  private func importNode(_ request: Warren_V1_ImportVolumeRequest, _ volume: ClusterVolume?, in view: StoreView) throws
    -> NodeID
  {
    if let own = volume?.nodeID {
      if request.nodeID.isEmpty || (try? view.findNode(request.nodeID))?.id == own { return own }
      throw WarrenError(
        .failedPrecondition,
        "volume \(request.name) is on node \(own); leave --node out, or move or release the volume first")
    }
    if !request.nodeID.isEmpty { return try Self.volumeNode(request.nodeID, in: view) }
    if let node = view.emptiestNode(where: { $0.obstacleToVolumes == nil }) { return node }
    throw WarrenError(
      .failedPrecondition,
      "no node can take volume \(request.name); none is a ready, active worker; see: warren node list")
  }
}
