import ClusterModel
import Logging
import VolumeStorage

/// Empties the node's trash as `TrashPolicy` decides. It needs no manager.
struct TrashCollector: Sendable {
  let trash: VolumeTrash
  let logger: Logger
  /// Returns whether the volumes' file system is low on space.
  let isDiskLow: @Sendable () -> Bool

  /// Checks the trash on every `TrashPolicy.interval`, until cancelled.
  func run() async {
    var policy = TrashPolicy()
    while (try? await ContinuousClock().tick(every: TrashPolicy.interval)) != nil { await tick(&policy) }
  }

  func tick(_ policy: inout TrashPolicy) async {
    let elapsed = policy.tick(isDiskLow: isDiskLow())
    if let elapsed { await trash.advanceAges(by: elapsed) }
    guard elapsed != nil || policy.isUnderPressure else { return }
    let entries = TrashPolicy.inOrderOfRemoval(trash.ids.compactMap(trash.entry))
    for id in entries.map(\.volume.dataID) {
      // Read the entry again: it may have been restored and deleted again while an earlier entry was being purged.
      guard let entry = trash.entry(id),
        let reason = policy.reasonToRemove(entry, among: entries, isDiskLow: isDiskLow())
      else { continue }
      var metadata: Logger.Metadata = [
        "volume": "\(entry.volume.name)", "data": "\(id)", "reason": "\(reason.rawValue)",
      ]
      do {
        try await trash.purge(id)
        logger.notice("volume.purged", metadata: metadata)
      } catch {
        if Task.isCancelled { return }
        metadata["error"] = "\(error)"
        logger.warning("volume.purge-failed", metadata: metadata)
      }
    }
  }
}
