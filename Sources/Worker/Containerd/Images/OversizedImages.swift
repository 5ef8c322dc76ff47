import ClusterModel
import FoundationEssentials

/// The images that did not fit on the disk. A failed pull discards them, so each retry would download them again.
struct OversizedImages {
  /// After this time a pull is tried again anyway, since the tag may have moved.
  private static let period = Duration.seconds(30 * 60)
  /// Less new space than this is taken for the ordinary changes of a disk in use.
  private static let significantBytes: Int64 = 16 << 20

  private var failures: [String: (freeBytes: Int64, at: ContinuousClock.Instant)] = [:]

  static func freeBytes(at path: String) -> Int64? {
    ((try? FileManager.default.attributesOfFileSystem(forPath: path))?[.systemFreeSize] as? UInt64).map(Int64.init)
  }

  static func error(about image: String) -> WarrenError {
    WarrenError(
      .resourceExhausted,
      "the image \(image) does not fit: no space left on the disk. Free some; see 'warren df' and 'warren image prune'."
    )
  }

  /// - Parameter freeBytes: the room that the pull had.
  mutating func note(_ image: String, freeBytes: Int64, now: ContinuousClock.Instant) {
    failures = failures.filter { now - $0.value.at < Self.period }
    failures[image] = (freeBytes, now)
  }

  mutating func forget(_ image: String) { failures[image] = nil }

  func mayFit(_ image: String, freeBytes: Int64, now: ContinuousClock.Instant) -> Bool {
    guard let failure = failures[image] else { return true }
    return now - failure.at >= Self.period || freeBytes >= failure.freeBytes + Self.significantBytes
  }
}
