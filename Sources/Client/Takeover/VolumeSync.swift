import ClientKit
import ClusterModel
import Foundation

/// Copies a volume between Docker and Warren, in either direction, with rsync.
package struct VolumeSync: Sendable {
  let source: String
  let destination: String
  package let title: String
  /// The backup directory for files at the destination that the copy replaces or deletes.
  var replacedFiles: String?

  private static let exact = [
    "--archive", "--hard-links", "--acls", "--xattrs", "--sparse", "--numeric-ids", "--modify-window=-1",
  ]

  static func bytes(in directory: String) async throws -> Int64 {
    // du exits with 1 when a file disappears.
    let output = try await LocalProgram.output(
      "du", ["--block-size=1", "--summarize", "--", directory], tolerating: [1], to: "measure \(directory)")
    return Int64(String(decoding: output.prefix { $0 != UInt8(ascii: "\t") }, as: UTF8.self)) ?? 0
  }

  /// Whether anything at or below the path was written, added or removed after this time.
  static func hasChanged(_ path: String, since seconds: Double) async throws -> Bool {
    let arguments = ["-H", path, "-newerct", "@\(seconds)", "-print", "-quit"]
    return try await !LocalProgram.output("find", arguments, tolerating: [1], to: "read \(path)").isEmpty
  }

  /// Makes a first copy while the source is still being written.
  func copyLive() async throws {
    // Flush first. Later writes through a memory mapping then update the file's timestamps, so `finish` notices them.
    try await flush(source)
    // rsync exits with 23 or 24 for files that changed or vanished. Only this pass tolerates that.
    let backup = replacedFiles.map { ["--backup", "--backup-dir=\($0)"] } ?? []
    try await rsync(["--delete"] + backup, tolerating: [23, 24])
  }

  /// Completes and verifies the copy, after all writers have stopped. Files changed since `seconds` are compared by
  /// content, because equal size and modification time do not prove that they are equal.
  func finish(changedSince seconds: Double, scratch: String) async throws {
    let recent = "\(scratch)/recent"
    let arguments = [source, "-type", "f", "-newerct", "@\(seconds - 2)", "-fprintf", recent, "%P\\0"]
    try await LocalProgram.output("find", arguments, to: "list the changes in \(title)")
    let byContent = ["--checksum", "--from0", "--files-from=\(recent)"]
    try await rsync(["--delete"])
    try await rsync(byContent)
    try await flush(destination)
    for selection in [["--delete"], byContent] {
      let differences = try await rsync(selection + ["--dry-run", "--out-format=%n"])
      guard let first = String(decoding: differences, as: UTF8.self).split(separator: "\n").first else { continue }
      throw WarrenError(
        .dataLoss, "the copy of \(title) differs in \(String(first).quoted); something still writes to \(source)")
    }
  }

  private func flush(_ directory: String) async throws {
    try await LocalProgram.output("sync", ["--file-system", directory], to: "write \(title) to the disk")
  }

  /// Runs rsync under a lock, so that it waits for any rsync that a killed run has left behind.
  @discardableResult
  private func rsync(_ options: [String], tolerating: Set<Int32> = []) async throws -> [UInt8] {
    let command = ["rsync"] + Self.exact + options + ["--", "\(source)/", "\(destination)/"]
    return try await LocalProgram.output(
      "flock", ["--no-fork", "\(destination)/.."] + command, tolerating: tolerating, to: "copy \(title)")
  }
}
