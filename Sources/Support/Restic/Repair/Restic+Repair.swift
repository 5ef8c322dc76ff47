import ChildProcess
import ClusterModel
import Foundation

extension Restic {
  private struct IndexFile: Decodable {
    struct Pack: Decodable {
      var id: String
      var blobs: [Blob]
    }

    var packs: [Pack]?
  }

  private struct MarksFile: Codable {
    static let name = "damage.json"

    var lostLengths: [String: UInt32]
    /// Makes the content unique, so that restic does not deduplicate it against a damaged blob.
    var nonce = UUID()
  }

  /// Adds unlisted packs to the index, and removes the entries of packs that no longer exist.
  func rebuildIndex() async throws {
    // Newer versions of restic renamed this command to "repair index", but still accept "rebuild-index".
    try await run(["rebuild-index"])
  }

  /// The blobs that the index lists for these packs, in the order in which they are stored.
  func index(of packs: Set<String>) async throws -> [String: [Blob]] {
    packs.isEmpty ? [:] : try await index { packs.contains($0.id) }
  }

  /// Returns the placeholder packs left by repairs in Warren 0.5.0, with the blobs that they list. These packs hold no
  /// real data, but a backup would assume that the listed blobs are stored.
  ///
  /// The search reads every index file. An empty result is cached on disk, since newer versions add no such packs.
  func placeholderPacks(_ marks: DamageMarks) async throws -> [String: [Blob]] {
    let note = cacheDirectory.flatMap { cache in
      destinationID.map { URL(filePath: "\(cache)/no-placeholders/\($0)-\(part.rawValue)") }
    }
    if let note, !marks.namesPlaceholders, FileManager.default.fileExists(atPath: note.path) { return [:] }
    let packs = try await index { !$0.blobs.isEmpty && $0.blobs.allSatisfy(\.isPlaceholder) }
    guard let note else { return packs }
    // Ignore errors: without the cache file, the next search only takes longer.
    try? FileManager.default.createDirectory(at: note.deletingLastPathComponent(), withIntermediateDirectories: true)
    if packs.isEmpty { try? Data().write(to: note) } else { unlink(note.path) }
    return packs
  }

  private func index(where isWanted: (IndexFile.Pack) -> Bool) async throws -> [String: [Blob]] {
    var found: [String: [Blob]] = [:]
    for id in try await ids(of: "index") {
      let file: IndexFile = try decode(try await output(of: ["cat", "index", "--no-lock", id]))
      for pack in file.packs ?? [] where isWanted(pack) { found[pack.id, default: []] += pack.blobs }
    }
    return found.mapValues { $0.distinct(by: \.offset).sorted(on: \.offset) }
  }

  /// - Parameter lostLengths: the plaintext length of each dropped blob, by its id.
  func saveMarks(damaged: [String], lostLengths: [String: UInt32]) async throws {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    try scratch.write(Array(try JSONEncoder().encode(MarksFile(lostLengths: lostLengths))), as: MarksFile.name)
    let tags = DamageMarks.tags(damaged: damaged).map { "--tag=\($0)" }
    let arguments = ["backup", "--force", "--host=warren-damage"] + tags + [MarksFile.name]
    let exit = try await runUnlocked(arguments, in: scratch.path, timeout: Self.longTimeout)
    if exit.status != 0 { throw exit.messages.error(status: exit.status, of: self) }
  }

  /// Returns the length of each data blob that a snapshot needs but the index lacks. The lengths are those that
  /// `saveMarks` stored. An unknown length is 1: another program dropped the blob, or the stored lengths are damaged.
  func lostBlobs(knownFrom marks: DamageMarks) async throws -> [String: UInt32] {
    var lengths: [String: UInt32] = [:]
    for record in marks.records {
      do {
        let file: MarksFile = try decode(try await output(of: ["dump", "--no-lock", record, "/\(MarksFile.name)"]))
        lengths.merge(file.lostLengths) { max($0, $1) }
      } catch let error as WarrenError where error.code == .dataLoss {}
    }
    let missing = try await findDamage(reading: nil, locking: false)?.damage.unindexedBlobs ?? []
    return Dictionary(uniqueKeysWithValues: missing.map { ($0, max(lengths[$0] ?? 1, 1)) })
  }
}
