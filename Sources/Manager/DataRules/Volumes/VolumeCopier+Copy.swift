package import ClusterModel
package import ManagerCore
import NIOConcurrencyHelpers

/// Copies volumes between nodes by streaming them through this manager.
extension VolumeCopier {
  /// Throws if one of the move's nodes is unreachable, so that nothing is stopped for a move that cannot succeed.
  package func requireNodes(of plan: VolumeMovePlan) throws(WarrenError) {
    for volume in plan.volumes {
      for node in [volume.nodeID, plan.target].compactMap(\.self) { _ = try operations(on: node, for: volume.name) }
    }
  }

  /// Copies a locked volume to the directory that its lock names, and verifies the copy.
  /// - Returns: false when there is no data to copy.
  package func copy(_ volume: ClusterVolume, to node: NodeID, report: @escaping Report) async throws -> Bool {
    guard let from = volume.nodeID, let new = volume.transfer?.dataID else { return false }
    let source = try operations(on: from, for: volume.name)
    let target = try operations(on: node, for: volume.name)
    let found = try await source.listVolumes(volume.dataID, withSizes: true).first
    if found == nil, !volume.hasData { return false }
    let total = found?.sizeBytes ?? 0
    let sent = NIOLockedValueBox<Int64>(0)
    var record = VolumeCopy(volume)
    record.dataID = new
    _ = try await target.importVolume(VolumeImport(record)) { write in
      try await source.exportVolume(volume.dataID, exclusive: true) { chunk in
        try await write(chunk)
        let done = sent.withLockedValue { sent in
          sent += Int64(chunk.count)
          return sent
        }
        try await report(CopyProgress("copying \(volume.name)", done: done, of: total))
      }
    }
    try await report(CopyProgress("verifying \(volume.name)", done: total, of: total))
    async let original = source.checksum(ofVolume: volume.dataID)
    guard try await target.checksum(ofVolume: new) == original else {
      throw WarrenError(
        .dataLoss,
        "the copy of volume \(volume.name) on node \(node) differs; the volume stays on \(from); "
          + "check that node's disk")
    }
    await source.copySyncBase(of: volume.dataID, to: target, as: new)
    return true
  }
}
