import ClusterModel
import VolumeStorage

/// Decides when a deleted volume leaves the trash for good.
///
/// It does not use the wall clock, which can be years off after a boot. An entry ages only while the daemon runs, so it
/// may be kept longer than `VolumeCopy.trashPeriod`. Under disk pressure, only what `VolumeCopy.givesWay` goes earlier.
struct TrashPolicy {
  enum Reason: String {
    case expired
    case diskPressure = "disk pressure"
  }

  static let interval = Duration.seconds(10)
  /// How often the entries' ages are written to disk.
  private static let agingInterval = Duration.seconds(3600)
  /// How many ticks of disk pressure must pass before the trash is purged. The delay lets unused images be removed
  /// first, since they can be pulled again.
  private static let ticksForImages = 2

  private var sinceAging = Duration.zero
  private var lowTicks = 0

  var isUnderPressure: Bool { lowTicks > Self.ticksForImages }

  /// Advances the policy by one `interval`. Once per `agingInterval`, returns the time to add to the entries' ages.
  mutating func tick(isDiskLow: Bool) -> Duration? {
    lowTicks = isDiskLow ? lowTicks + 1 : 0
    sinceAging += Self.interval
    guard sinceAging >= Self.agingInterval else { return nil }
    defer { sinceAging = .zero }
    return sinceAging
  }

  /// - Parameter isDiskLow: measure this again after each removal, so that no more entries are removed than needed.
  func reasonToRemove(_ entry: VolumeTrash.Entry, among all: [VolumeTrash.Entry], isDiskLow: Bool) -> Reason? {
    if entry.age >= VolumeCopy.trashPeriod { return .expired }
    return isUnderPressure && isDiskLow && entry.volume.givesWay(among: all.map(\.volume)) ? .diskPressure : nil
  }

  /// The order of removal: the oldest first.
  static func inOrderOfRemoval(_ entries: [VolumeTrash.Entry]) -> [VolumeTrash.Entry] {
    entries.sorted { left, right in
      if left.age != right.age { return left.age > right.age }
      return left.volume.deletedAt ?? .epoch < right.volume.deletedAt ?? .epoch
    }
  }
}
