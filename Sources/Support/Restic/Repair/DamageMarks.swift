import ClusterModel

/// The damage that a repair could not heal. It is kept in the tags of a small snapshot of its own, so it outlives the
/// cluster, and no damaged snapshot has to be rewritten.
///
/// restic restores no file at all of a snapshot if the index lacks one of its blobs. So each lost blob has a
/// placeholder in the index, and only the files that need it fail. A new backup would rely on a placeholder too, so
/// each is searched for them.
struct DamageMarks: Sendable {
  private static let recordTag = "warren=damage"
  /// Long enough to be unique, and short enough for thousands of tags on one command line.
  private static let idLength = 16

  /// The ids of the snapshots that hold the marks.
  private(set) var records: [String] = []
  private(set) var placeholderPacks: Set<String> = []
  /// When each damaged snapshot was marked, by the beginning of its id.
  private var times: [String: Timestamp] = [:]

  init(_ listed: [BackupSnapshot.Listed] = []) {
    for record in listed {
      guard let tags = record.tags, tags.contains(Self.recordTag) else { continue }
      records.append(record.id)
      for tag in tags {
        if let match = tag.wholeMatch(of: /placeholders=([0-9a-f]{64})/) { placeholderPacks.insert(String(match.1)) }
        if let match = tag.wholeMatch(of: /damaged=(.+)/) { times[String(match.1)] = Timestamp(restic: record.time) }
      }
    }
  }

  /// Nil unless the snapshot is marked.
  func time(of snapshot: String) -> Timestamp? { times[String(snapshot.prefix(Self.idLength))] }

  static func tags(damaged: [String] = [], placeholderPacks: [String] = []) -> [String] {
    [recordTag] + damaged.map { "damaged=\($0.prefix(idLength))" } + placeholderPacks.map { "placeholders=\($0)" }
  }
}
