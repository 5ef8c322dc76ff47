package import ClusterModel

extension Restic {
  package struct Listing: Sendable {
    /// Warren's snapshots, oldest first.
    package var snapshots: [BackupSnapshot]
    /// The ids of the snapshots whose metadata file cannot be read. Nothing else is known about them.
    package var unreadable: [String] = []
    /// The IDs of all readable snapshots, including those of other programs, but not those that store damage marks.
    var readable: [String] = []
    var marks = DamageMarks()

    package init(_ snapshots: [BackupSnapshot]) { self.snapshots = snapshots }

    /// The IDs of the snapshots that are marked as damaged, even those made by other programs.
    package var damaged: [String] { readable.filter { marks.time(of: $0) != nil } }
    var undamaged: [String] { readable.filter { marks.time(of: $0) == nil } }
    /// Whether the repository has damage marks, even if the marked snapshots no longer exist.
    package var hasMarks: Bool { !marks.records.isEmpty }
  }

  package func listing() async throws -> Listing {
    var (listed, hasWarned) = try await listedSnapshots()
    var unreadable: [String] = []
    // If restic cannot read a snapshot, it prints a warning, omits the snapshot, and still exits with 0.
    if hasWarned {
      let files = try await ids(of: "snapshots")
      listed = try await listedSnapshots().listed
      unreadable = Set(files).subtracting(listed.map(\.id)).sorted()
      // List the files again, because a prune may have removed these snapshots meanwhile.
      if !unreadable.isEmpty { unreadable = try await ids(of: "snapshots").filter(unreadable.contains).sorted() }
    }
    let marks = DamageMarks(listed)
    // On an append-only server, tagging a snapshot leaves the untagged original in place.
    let tagged = listed.filter { $0.tags?.contains(BackupSnapshot.incompleteTag) == true }
    let originals = Set(tagged.compactMap(\.original))
    var snapshots = listed.compactMap(BackupSnapshot.init)
    for index in snapshots.indices {
      if originals.contains(snapshots[index].id) { snapshots[index].isIncomplete = true }
      snapshots[index].markedDamagedAt = marks.time(of: snapshots[index].id)
    }
    var listing = Listing(snapshots.sorted { ($0.time, $0.id) < ($1.time, $1.id) })
    listing.unreadable = unreadable
    listing.readable = listed.map(\.id).filter { !marks.records.contains($0) }
    listing.marks = marks
    return listing
  }

  /// Lists the snapshots without a lock, and fails within `shortTimeout` if the repository cannot be reached.
  package func reachableListing() async throws -> Listing {
    try await probe(writing: false)
    return try await listing()
  }

  /// The names of the repository's files of one type, whether they can be read or not.
  /// - Parameter type: `snapshots`, `packs` or `index`.
  func ids(of type: String) async throws -> [String] {
    let lines = try await output(of: ["list", type, "--no-lock"]).split(separator: UInt8(ascii: "\n"))
    return lines.map { String(decoding: $0, as: UTF8.self) }.filter { $0.count == 64 && $0.allSatisfy(\.isHexDigit) }
  }

  private func listedSnapshots() async throws -> (listed: [BackupSnapshot.Listed], hasWarned: Bool) {
    let (json, messages) = try await outputAndMessages(
      of: ["snapshots", "--json", "--no-lock"], timeout: .seconds(300))
    let listed: [BackupSnapshot.Listed]? = try decode(json)
    return (listed ?? [], !messages.isEmpty)
  }
}
