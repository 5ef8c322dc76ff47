package import ClusterModel
import ClusterStore
package import ManagerCore
import NIOConcurrencyHelpers

package enum VolumeExporter {
  /// - Parameter announce: called with the volume's size before the first chunk of the archive is written.
  /// - Returns: how consistent the archive is, or nil if the containers that use the volume were stopped.
  package static func export(
    _ volume: ClusterVolume, stops: Bool, leaseID: String, _ context: OperationContext,
    announce: @escaping @Sendable (Int64) async throws -> Void, write: @escaping ArchiveWriter
  ) async throws -> ExportConsistency? {
    @discardableResult
    func send(
      _ volume: ClusterVolume, report: @escaping VolumeCopier.Report = { _ in }
    ) async throws -> ExportConsistency {
      let source = try source(of: volume, context)
      let size = try await source.listVolumes(volume.dataID, withSizes: true).first?.sizeBytes ?? 0
      try await announce(size)
      let sent = NIOLockedValueBox<Int64>(0)
      return try await source.exportVolume(volume.dataID, exclusive: stops) { chunk in
        try await write(chunk)
        sent.withLockedValue { $0 += Int64(chunk.count) }
        try await report(CopyProgress("exporting", done: sent.withLockedValue { $0 }, of: size))
      }
    }
    guard stops else { return try await send(volume) }
    _ = try source(of: volume, context)
    try context.store.view.refuseOutdated(volume.nodeID)
    try await ExportStop(context: context).read(volume, leaseID: leaseID) { try await send($0, report: $1) }
    return nil
  }

  private static func source(of volume: ClusterVolume, _ context: OperationContext) throws -> any VolumeOperations {
    try volume.requireOwnData(toBe: "exported")
    guard let node = volume.nodeID, volume.hasData else {
      throw WarrenError(.failedPrecondition, "volume \(volume.name) has no data yet; no task has used it")
    }
    return try context.nodes.operations(on: node, for: volume.name)
  }
}
