import ChildProcess
import ClusterModel
import Foundation

/// The commands that `RepositoryRepair` is made of.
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
    /// Keeps the file from sharing a damaged blob.
    var nonce = UUID()
  }

  /// Adds the packs that the index lacks, and removes those that the repository lacks.
  func rebuildIndex() async throws {
    // Newer versions call it "repair index", and still accept this name.
    try await run(["rebuild-index"])
  }

  /// The blobs that the index lists for these packs, in the order in which they are stored.
  func index(of packs: Set<String>) async throws -> [String: [Blob]] {
    if packs.isEmpty { return [:] }
    var found: [String: [Blob]] = [:]
    for id in try await ids(of: "index") {
      let file: IndexFile = try decode(try await output(of: ["cat", "index", "--no-lock", id]))
      for pack in file.packs ?? [] where packs.contains(pack.id) { found[pack.id, default: []] += pack.blobs }
    }
    return found.mapValues { $0.distinct(by: \.offset).sorted(on: \.offset) }
  }

  /// - Parameter lostLengths: the plaintext length of each dropped blob, by its id.
  func saveMarks(_ tags: [String], lostLengths: [String: UInt32]) async throws {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    try scratch.write(Array(try JSONEncoder().encode(MarksFile(lostLengths: lostLengths))), as: MarksFile.name)
    let arguments = ["backup", "--force", "--host=warren-damage"] + tags.map { "--tag=\($0)" } + [MarksFile.name]
    let exit = try await runUnlocked(arguments, in: scratch.path, timeout: Self.longTimeout)
    if exit.status != 0 { throw exit.messages.error(status: exit.status, of: self) }
  }

  /// The lengths of dropped blobs that `saveMarks` has stored, by blob id. Damaged records are skipped.
  func lostLengths(in marks: DamageMarks) async throws -> [String: UInt32] {
    var lengths: [String: UInt32] = [:]
    for record in marks.records {
      do {
        let file: MarksFile = try decode(try await output(of: ["dump", "--no-lock", record, "/\(MarksFile.name)"]))
        lengths.merge(file.lostLengths) { max($0, $1) }
      } catch let error as WarrenError where error.code == .dataLoss {}
    }
    return lengths
  }
}
