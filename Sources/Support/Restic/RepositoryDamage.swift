import ClusterModel

/// The damage that restic has reported. Errors about damage carry this value as their `cause`.
package struct RepositoryDamage: Error, CustomStringConvertible {
  /// The packs that exist, and fail restic's checks.
  private(set) var corruptPacks: Set<String> = []
  private(set) var missingPacks: Set<String> = []
  /// The ID prefixes of the packs that cannot be read because of a disk error.
  private(set) var unreadablePacks: Set<String> = []
  /// The data blobs that a snapshot needs and the index lacks.
  private(set) var unindexedBlobs: Set<String> = []
  /// Whether the index lists data that is missing from the repository. A backup would not upload that data again.
  private(set) var lacksIndexedData = false
  private(set) var hasUnreadableIndex = false
  /// Whether a snapshot needs something that the index does not list, as after the loss of an index file.
  private var lacksIndexEntries = false
  /// Whether a pack could not be checked, for any reason.
  private(set) var hasFailedDownload = false
  /// Whether a line names a fault in the data, and does not only say that something has failed.
  private(set) var hasDetail = false
  /// Whether restic has read a whole pack and found it corrupt, or has found one missing. No failed connection can
  /// cause that.
  private(set) var hasProof = false
  private var firstLine: String?

  private static let mostEntries = 1_000_000
  private static let phrases = [
    "ciphertext verification failed", "invalid data returned", "unknown blob", "not found in repository",
    "not found in index", "pack id does not match", "file is too short", "nonce is invalid", "wrong data returned",
  ]
  /// restic also prints these after a download that failed.
  private static let summaries = ["repository contains errors", "error loading index", "error for tree"]

  init() {}

  init(_ description: String) { firstLine = description }

  var isFound: Bool { firstLine != nil }

  /// Whether `restic rebuild-index` may make the data readable again.
  package var concernsIndex: Bool { hasUnreadableIndex || lacksIndexEntries }

  package var description: String { firstLine ?? "" }

  /// Whether the index and all packs except `packs` are intact. Some snapshots may still lack data.
  func affectsNoFile(besides packs: Set<String>) -> Bool {
    corruptPacks.isSubset(of: packs) && missingPacks.isEmpty && !hasUnreadableIndex && !hasFailedDownload
  }

  /// Parses a line of restic's errors, in the wording of 0.14 or 0.19.
  /// - Parameter text: the line in lower case, without the names of files.
  mutating func add(_ line: String, text: String) {
    let isDownloadError = text.contains("failed to download") || text.contains("download error")
    // A connection that breaks also ends a file early, but only a short file does so after the last retry.
    let isShort =
      !ResticMessages.isRetry(text)
      && ["eof", "unexpected eof"].contains { text == $0 || text.contains("readfull: \($0)") }
    var isDamage = isShort || Self.phrases.contains(where: text.contains)
    let pack = #/(?:pack id does not match, want|^pack) ([0-9a-f]{64})(,| contains|: unexpected|: does not exist)/#
    if let match = text.firstMatch(of: pack) {
      isDamage = true
      if !isDownloadError { hasProof = true }
      if match.2.hasPrefix(":") { lacksIndexedData = true }
      if match.2 == ": does not exist" {
        Self.insert(match.1, into: &missingPacks)
      } else {
        Self.insert(match.1, into: &corruptPacks)
      }
    } else if let match = text.firstMatch(of: #/blob ([0-9a-f]{64}) not found in index/#) {
      Self.insert(match.1, into: &unindexedBlobs)
    } else if let match = text.firstMatch(of: #/^load\(<data/([0-9a-f]{10})>.*(input/output error|ssh_fx_failure)/#) {
      isDamage = true
      Self.insert(match.1, into: &unreadablePacks)
    } else if text.contains("<data/") || text.contains("<tree/") {
      isDamage = isDamage || ["no such file", "not exist", "not found"].contains(where: text.contains)
    }
    if isDownloadError { hasFailedDownload = true }
    if text.contains("error loading index") || isDamage && text.contains("<index/") { hasUnreadableIndex = true }
    if ["not found in repository", "not found in index", "unknown blob"].contains(where: text.contains) {
      lacksIndexEntries = true
    }
    if isDamage { hasDetail = true }
    if isDamage || Self.summaries.contains(where: text.contains), firstLine == nil {
      firstLine = line.clipped(toBytes: 200)
    }
  }

  private static func insert(_ id: Substring, into ids: inout Set<String>) {
    if ids.count < mostEntries { ids.insert(String(id)) }
  }
}
