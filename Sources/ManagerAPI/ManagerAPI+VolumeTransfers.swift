import ClusterModel
import ClusterStore
import FoundationEssentials
package import GRPCCore
import Manager
import NIOConcurrencyHelpers
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// Moves and exports that live as long as the client's call.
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
        _ = await dispose(of: volumes, toTrash: false)
      }
    }
    try await report(CopyProgress("done"))
  }

  /// Makes a copy of each locked volume, and switches to all of them in one transaction. The old data stays.
  func switchToCopies(
    of volumes: [ClusterVolume], on node: NodeID, _ makeCopy: (ClusterVolume) async throws -> Bool
  ) async throws {
    var copied: Set<VolumeID> = []
    do {
      for volume in volumes where try await makeCopy(volume) { copied.insert(volume.id) }
    } catch {
      // Also when the caller has gone. What cannot be deleted is listed as unknown.
      let copies = volumes.compactMap { $0.copyLocation(on: node) }
      await Task { for copy in copies { _ = await copier.dispose(of: copy, in: store.view) } }.value
      throw error
    }
    // If this fails it may still have been committed, so both copies are kept. One of them is listed as unknown.
    try await store.update { [copied] transaction in
      for volume in volumes { try transaction.switchToCopy(of: volume, on: node, hasData: copied.contains(volume.id), now: store.now()) }
    }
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
      let consistency = try await source.exportVolume(volume.dataID, exclusive: request.stop) { chunk in
        try await response.write(.with { $0.chunk = Data(chunk) })
        sent.withLockedValue { $0 += Int64(chunk.count) }
        try await report(CopyProgress("exporting", done: sent.withLockedValue { $0 }, of: size))
      }
      if !request.stop { try await response.write(.with { $0.consistency = consistency.wire }) }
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
}
