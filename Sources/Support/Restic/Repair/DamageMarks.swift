import ClusterModel

/// Records which snapshots are still damaged after a repair. Each mark is a tag on a small, separate snapshot. So the
/// marks survive the loss of the cluster, and the damaged snapshots need not be rewritten.
struct DamageMarks: Sendable {
  private static let recordTag = "warren=damage"
  /// The length of the snapshot ID prefix in a tag. It is unique, yet thousands of tags fit on one command line.
  private static let idLength = 16

  /// The ids of the snapshots that hold the marks.
  private(set) var records: [String] = []
  /// Whether the marks were written by Warren 0.5.0, whose repairs also left placeholder packs.
  private(set) var namesPlaceholders = false
  /// When each damaged snapshot was marked, keyed by its ID prefix.
  private var times: [String: Timestamp] = [:]

  init(_ listed: [BackupSnapshot.Listed] = []) {
    for record in listed {
      guard let tags = record.tags, tags.contains(Self.recordTag) else { continue }
      records.append(record.id)
      for tag in tags {
        if tag.hasPrefix("placeholders=") { namesPlaceholders = true }
        if let match = tag.wholeMatch(of: /damaged=(.+)/) { times[String(match.1)] = Timestamp(restic: record.time) }
      }
    }
  }

  /// Returns when the snapshot was marked as damaged, or nil if it was not.
  func time(of snapshot: String) -> Timestamp? { times[String(snapshot.prefix(Self.idLength))] }

  static func tags(damaged: [String]) -> [String] { [recordTag] + damaged.map { "damaged=\($0.prefix(idLength))" } }
}
