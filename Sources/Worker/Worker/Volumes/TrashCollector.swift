import ClusterModel
import Logging
import VolumeStorage

/// Empties the node's trash as `TrashPolicy` decides. It needs no manager.
struct TrashCollector: Sendable {
  let trash: VolumeTrash
  let logger: Logger
  /// Of the volumes' file system.
  let isDiskLow: @Sendable () -> Bool

  /// Until it is cancelled.
  func run() async {
    var policy = TrashPolicy()
    while (try? await Task.sleep(for: TrashPolicy.interval)) != nil { await tick(&policy) }
  }

  func tick(_ policy: inout TrashPolicy) async {
    let elapsed = policy.tick(isDiskLow: isDiskLow())
    if let elapsed { await trash.advanceAges(by: elapsed) }
    guard elapsed != nil || policy.isUnderPressure else { return }
    for id in TrashPolicy.oldestFirst(trash.ids.compactMap(trash.entry)).map(\.volume.dataID) {
      // Read again: it may have been restored and deleted anew while an earlier one was removed.
      guard let entry = trash.entry(id), let reason = policy.reasonToRemove(entry, isDiskLow: isDiskLow()) else {
        continue
      }
      var metadata: Logger.Metadata = [
        "volume": "\(entry.volume.name)", "data": "\(id)", "reason": "\(reason.rawValue)",
      ]
      do {
        try await trash.purge(id)
        logger.log(level: reason == .expired ? .notice : .warning, "volume.purged", metadata: metadata)
      } catch {
        if Task.isCancelled { return }
        metadata["error"] = "\(error)"
        logger.warning("volume.purge-failed", metadata: metadata)
      }
    }
  }
}
