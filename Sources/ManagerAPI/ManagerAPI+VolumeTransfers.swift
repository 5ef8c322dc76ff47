import ClusterModel
import ClusterStore
import FoundationEssentials
package import GRPCCore
import Manager
import NIOConcurrencyHelpers
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// Copies of a volume's data that live as long as the client's call.
extension ManagerAPI {
  /// For clients of 0.2.0, and while a manager is too old for `startVolumeMove`.
  package func moveVolume(
    request: Warren_V1_MoveVolumeRequest, response: RPCWriter<Warren_V1_MoveVolumeProgress>, context: ServerContext
  ) async throws {
    @Sendable func makePlan(to node: String, in view: StoreView) throws -> VolumeMovePlan {
      try VolumeMovePlan(moving: try view.findVolume(request.id), to: node.isEmpty ? nil : try view.findNode(node), in: view)
    }
    let plan = try makePlan(to: request.nodeID, in: try await currentView())
    let report: VolumeCopier.Report = { progress in
      try await response.write(
        .with {
          $0.names = plan.volumes.map(\.name)
          $0.nodeID = plan.target.rawValue
          $0.step = progress.step
          $0.doneBytes = progress.doneBytes
          $0.totalBytes = progress.totalBytes
        })
    }
    try copier.requireNodes(of: plan)
    try await report(CopyProgress("stopping"))
    try await context.whileConnected {
      try await store.withLockedVolumes("moved to node \(plan.target)", in: overview().term) {
        try makePlan(to: plan.target.rawValue, in: $0.view).volumes
      } _: { volumes in
        try await switchToCopies(of: volumes, on: plan.target) {
          try await copier.copy($0, to: plan.target, report: report)
        }
      }
    }
    try await report(CopyProgress("done"))
  }

  /// Makes a copy of each locked volume, switches to all of them in one transaction, and deletes the old data.
  private func switchToCopies(of volumes: [ClusterVolume], on node: NodeID, _ makeCopy: (ClusterVolume) async throws -> Bool) async throws {
    var copied: Set<VolumeID> = []
    do {
      for volume in volumes where try await makeCopy(volume) { copied.insert(volume.id) }
    } catch {
      await discard(volumes.compactMap { $0.copyLocation(on: node) })
      throw error
    }
    // If this fails it may still have been committed, so both copies are kept. One of them is listed as unknown.
    try await store.update { [copied] transaction in
      for volume in volumes { try transaction.switchToCopy(of: volume, on: node, hasData: copied.contains(volume.id), now: store.now()) }
    }
    await discard(volumes.compactMap(\.location))
  }

  /// Also when the caller has gone. What cannot be deleted is listed as unknown.
  private func discard(_ locations: [DataLocation]) async {
    await Task { for location in locations { await copier.delete(location) } }.value
  }

  package func exportVolume(
    request: Warren_V1_ExportVolumeRequest, response: RPCWriter<Warren_V1_ExportVolumeResponse>, context: ServerContext
  ) async throws {
    @Sendable func source(of volume: ClusterVolume) throws -> any VolumeOperations {
      try volume.requireOwnData(toBe: "exported")
      guard let node = volume.nodeID, volume.hasData else {
        throw WarrenError(.failedPrecondition, "volume \(volume.name) has no data yet; no task has used it")
      }
      return try copier.operations(on: node, for: volume.name)
    }
    @Sendable func send(_ volume: ClusterVolume, report: @escaping VolumeCopier.Report = { _ in }) async throws {
      let source = try source(of: volume)
      let size = try await source.listVolumes(volume.dataID, withSizes: true).first?.sizeBytes ?? 0
      try await response.write(.with { $0.totalBytes = size })
      let sent = NIOLockedValueBox<Int64>(0)
      try await source.exportVolume(volume.dataID, exclusive: request.stop) { chunk in
        try await response.write(.with { $0.chunk = Data(chunk) })
        sent.withLockedValue { $0 += Int64(chunk.count) }
        try await report(CopyProgress("exporting", done: sent.withLockedValue { $0 }, of: size))
      }
    }
    let volume = try await currentView().findVolume(request.id)
    _ = try source(of: volume)
    try await context.whileConnected {
      guard request.stop else { return try await send(volume) }
      if store.view.supports(.operations) {
        let stop = ExportStop(store: store, activity: activity)
        return try await stop.read(volume, leaseID: request.leaseID, send: send)
      }
      try await store.withLockedVolumes("exported", in: overview().term) {
        [try $0.view.findVolume(volume.id.rawValue)]
      } _: {
        for volume in $0 { try await send(volume) }
      }
    }
  }

  package func renewExport(
    request: Warren_V1_RenewExportRequest, context: ServerContext
  ) -> Warren_V1_RenewExportResponse {
    activity.renewLease(request.leaseID)
    return .init()
  }

  package func importVolume(
    request: RPCAsyncSequence<Warren_V1_ImportVolumeRequest, any Error>, context: ServerContext
  ) async throws -> Warren_V1_ImportVolumeResponse {
    let requests = SerialIterator<RPCAsyncSequence<Warren_V1_ImportVolumeRequest, any Error>>(request.makeAsyncIterator())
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
    let view = try await currentView()
    let existing = try? view.findVolume(first.name)
    let new = ClusterVolume(id: .random(), name: first.name)
    if existing == nil { try new.validate() }
    let node = try importNode(first, existing, in: view)
    let target = try copier.operations(on: node, for: first.name)
    try await context.whileConnected {
      guard let existing else {
        _ = try await target.importVolume(VolumeImport(VolumeCopy(new)), from: archive)
        return try await store.update { transaction in
          var volume = new
          (volume.nodeID, volume.hasData) = (node, true)
          try transaction.create(volume)
        }
      }
      @Sendable func check(_ volume: ClusterVolume) throws {
        try volume.requireOwnData(toBe: "imported into")
        guard volume.hasData, !first.replace else { return }
        throw WarrenError(.alreadyExists, "volume \(volume.name) has data already; nothing was imported; use --replace, or another name")
      }
      try check(existing)
      try await store.withLockedVolumes("imported", in: overview().term) {
        [try $0.view.findVolume(existing.id.rawValue)]
      } _: { volumes in
        try await switchToCopies(of: volumes, on: node) { volume in
          // Its first task may have started meanwhile.
          try check(volume)
          let copy = VolumeCopy(dataID: volume.transfer?.dataID ?? "", name: volume.name)
          _ = try await target.importVolume(VolumeImport(copy), from: archive)
          return true
        }
      }
    }
    return try .with { $0.volume = try answer(existing?.id ?? new.id) }
  }

  private func importNode(_ request: Warren_V1_ImportVolumeRequest, _ volume: ClusterVolume?, in view: StoreView) throws -> NodeID {
    if let own = volume?.nodeID {
      if request.nodeID.isEmpty || (try? view.findNode(request.nodeID))?.id == own { return own }
      throw WarrenError(.failedPrecondition, "volume \(request.name) is on node \(own); leave --node out, or move or release the volume first")
    }
    if !request.nodeID.isEmpty { return try Self.volumeNode(request.nodeID, in: view) }
    if let node = view.emptiestNode(where: { $0.obstacleToVolumes == nil }) { return node }
    throw WarrenError(.failedPrecondition, "no node can take volume \(request.name); none is a ready, active worker; see: warren node list")
  }
}
