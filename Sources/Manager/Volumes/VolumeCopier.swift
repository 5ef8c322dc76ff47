package import ClusterModel
import NIOConcurrencyHelpers

/// How far the copy of a volume is.
package struct CopyProgress: Sendable, Equatable {
  /// For people: `copying pgdata`.
  package var step: String
  package var doneBytes: Int64 = 0
  /// An estimate; 0 when it is not known.
  package var totalBytes: Int64 = 0

  package init(_ step: String, done: Int64 = 0, of total: Int64 = 0) {
    self.step = step
    doneBytes = done
    totalBytes = total
  }
}

/// Copies and deletes the directories of volumes on nodes. The data passes through this manager, a piece at a time.
package struct VolumeCopier: Sendable {
  package typealias Report = @Sendable (CopyProgress) async throws -> Void

  private let reach: @Sendable (NodeID) -> (any VolumeOperations)?

  /// - Parameter reach: nil for a node that has no session with this manager.
  package init(reach: @escaping @Sendable (NodeID) -> (any VolumeOperations)?) { self.reach = reach }

  func isConnected(_ node: NodeID) -> Bool { reach(node) != nil }

  package func operations(on node: NodeID, for volume: String) throws(WarrenError) -> any VolumeOperations {
    if let operations = reach(node) { return operations }
    throw .unreachable(node, neededBy: volume)
  }

  /// Nothing should be stopped for a move that cannot succeed.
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

extension WarrenError {
  static func unreachable(_ node: NodeID, neededBy volume: String) -> WarrenError {
    WarrenError(
      .failedPrecondition, "node \(node) cannot be reached, and volume \(volume) needs it; try again when it is back")
  }
}
