package import ClusterModel

/// These take no lock. A restore must work from a repository that is full or read-only, or that a lost machine has left
/// locked. If a prune removes data meanwhile, the command fails.
extension Restic {
  /// Fails within `shortTimeout` if the repository cannot be read.
  package func reachableSnapshots() async throws -> [BackupSnapshot] {
    try await probe(writing: false)
    return try await snapshots()
  }

  /// Makes `directory/TOP`, and compares its files with the snapshot.
  package func restore(_ snapshot: BackupSnapshot, into directory: String) async throws {
    let help = String(decoding: try await output(of: ["help", "restore"], timeout: Self.shortTimeout), as: UTF8.self)
    let sparse = help.contains("--sparse") ? ["--sparse"] : []
    try await run(["restore", "--no-lock", "--verify", "--target", directory] + sparse + ["--", snapshot.id])
  }

  /// Of a snapshot of one file.
  package func dump(_ snapshot: BackupSnapshot, to write: @escaping ArchiveWriter) async throws {
    try await run(["dump", "--no-lock", "--", snapshot.id, "/\(snapshot.top)"], output: write)
  }

  /// The bytes of its files.
  package func size(of snapshot: BackupSnapshot) async throws -> Int64 {
    let json = try await output(of: ["stats", "--no-lock", "--json", "--", snapshot.id], timeout: .seconds(3600))
    let stats: Statistics = try decode(json)
    return stats.totalSize
  }

  private struct Statistics: Decodable {
    enum CodingKeys: String, CodingKey { case totalSize = "total_size" }

    var totalSize: Int64
  }
}
