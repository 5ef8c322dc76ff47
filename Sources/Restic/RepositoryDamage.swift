import ClusterModel

/// What restic has reported as damaged. It is the `cause` of such an error.
package struct RepositoryDamage: Error, CustomStringConvertible {
  /// The packs that exist, and have other content than their names say.
  private(set) var corruptPacks: Set<String> = []
  /// The beginnings of the ids of snapshot files that cannot be read.
  private(set) var corruptSnapshots: Set<String> = []
  /// The index names data that the repository lacks, and that a backup therefore does not upload.
  private(set) var hasMissingPacks = false
  package private(set) var hasUnreadableIndex = false
  private var firstLine: String?

  private static let mostFiles = 10_000
  private static let phrases = [
    "repository contains errors", "error loading index", "ciphertext verification failed", "invalid data returned",
    "unknown blob", "not found in repository", "not found in index", "error for tree", "pack id does not match",
    "readfull: eof", "readfull: unexpected eof",
  ]

  var isFound: Bool { firstLine != nil }

  package var description: String { firstLine ?? "" }

  /// Reads a line of restic's errors. The forms are those of 0.14 and 0.19.
  mutating func add(_ line: String) {
    let text = line.lowercased()
    var isDamage = Self.phrases.contains(where: text.contains)
    let pack = #/(?:pack id does not match, want|^pack) ([0-9a-f]{64})(,| contains|: unexpected|: does not exist)/#
    if let match = text.firstMatch(of: pack) {
      isDamage = true
      if match.2.hasPrefix(":") { hasMissingPacks = true }
      if match.2 != ": does not exist", corruptPacks.count < Self.mostFiles { corruptPacks.insert(String(match.1)) }
    } else if let match = text.firstMatch(of: #/<snapshot/([0-9a-f]{10})>/#), isDamage {
      if corruptSnapshots.count < Self.mostFiles { corruptSnapshots.insert(String(match.1)) }
    } else if text.contains("<data/") || text.contains("<tree/") {
      isDamage = isDamage || ["no such file", "not exist", "not found"].contains(where: text.contains)
    }
    if text.contains("error loading index") { hasUnreadableIndex = true }
    if isDamage, firstLine == nil { firstLine = line.clipped(toBytes: 200) }
  }
}
