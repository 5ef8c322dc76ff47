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

  func saveMarks(_ tags: [String]) async throws {
    let scratch = PrivateDirectory(for: "restic")
    defer { scratch.remove() }
    // The random text keeps the file from sharing a damaged blob.
    let text = "The tags of this snapshot name the snapshots that 'warren backup repair' could not heal. \(UUID())\n"
    let file = try scratch.write(Array(text.utf8), as: "README")
    try await run(["backup", "--force", "--host=warren-damage"] + tags.map { "--tag=\($0)" } + ["--", file])
  }
}
