import ClusterModel

/// The damage that a repair could not heal. It is kept in the tags of a small snapshot of its own, so it outlives the
/// cluster, and no damaged snapshot has to be rewritten.
struct DamageMarks: Sendable {
  private static let recordTag = "warren=damage"
  /// Long enough to be unique, and short enough for thousands of tags on one command line.
  private static let idLength = 16

  /// The ids of the snapshots that hold the marks.
  private(set) var records: [String] = []
  /// Whether Warren 0.5.0 has written them, together with placeholders.
  private(set) var namesPlaceholders = false
  /// When each damaged snapshot was marked, by the beginning of its id.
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

  /// Nil unless the snapshot is marked.
  func time(of snapshot: String) -> Timestamp? { times[String(snapshot.prefix(Self.idLength))] }

  static func tags(damaged: [String]) -> [String] { [recordTag] + damaged.map { "damaged=\($0.prefix(idLength))" } }
}
