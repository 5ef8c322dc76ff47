import ClientKit
import ClusterModel
import Foundation

/// Copies a volume between Docker and Warren, in either direction, with rsync.
package struct VolumeSync: Sendable {
  /// The machine that has both directories.
  let host: TakeoverHost
  /// A directory on that machine for temporary files.
  let scratch: String
  let source: String
  let destination: String
  package let title: String
  /// The backup directory for files at the destination that the copy replaces or deletes.
  var replacedFiles: String?

  private static let exact = [
    "--archive", "--hard-links", "--acls", "--xattrs", "--sparse", "--numeric-ids", "--modify-window=-1",
  ]

  static func bytes(in directory: String, on host: TakeoverHost) async throws -> Int64 {
    // du exits with 1 when a file disappears.
    let output = try await host.output(
      "du", ["--block-size=1", "--summarize", "--", directory], tolerating: [1], to: "measure \(directory)")
    return Int64(String(decoding: output.prefix { $0 != UInt8(ascii: "\t") }, as: UTF8.self)) ?? 0
  }

  /// Whether anything at or below the path was written, added or removed after this time.
  static func hasChanged(_ path: String, on host: TakeoverHost, since seconds: Double) async throws -> Bool {
    let arguments = ["-H", path, "-newerct", "@\(host.time(seconds))", "-print", "-quit"]
    return try await !host.output("find", arguments, tolerating: [1], to: "read \(path)").isEmpty
  }

  /// Whether the source has changed after this time.
  func hasChanged(since seconds: Double) async throws -> Bool {
    try await Self.hasChanged(source, on: host, since: seconds)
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
  func finish(changedSince seconds: Double) async throws {
    let recent = "\(scratch)/recent"
    try await host.script(
      #"umask 077; mkdir -p "${3%/*}"; find "$1" -type f -newerct "$2" -fprintf "$3" '%P\0'"#,
      [source, "@\(host.time(seconds) - 2)", recent], to: "list the changes in \(title)")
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
    try await host.output("sync", ["--file-system", directory], to: "write \(title) to the disk")
  }

  /// Runs rsync under a lock, so that it waits for any rsync that a killed run has left behind.
  @discardableResult
  private func rsync(_ options: [String], tolerating: Set<Int32> = []) async throws -> [UInt8] {
    let command = ["rsync"] + Self.exact + options + ["--", "\(source)/", "\(destination)/"]
    return try await host.output(
      "flock", ["--no-fork", "\(destination)/.."] + command, tolerating: tolerating, to: "copy \(title)")
  }
}

extension [VolumeSync] {
  /// Finishes the copies on all machines at once, because the applications are down meanwhile.
  func finish(changedSince seconds: Double, then report: @escaping @Sendable (VolumeSync) -> Void) async throws {
    try await withThrowingDiscardingTaskGroup { group in
      for syncs in Dictionary(grouping: self, by: \.host.destination).values {
        group.addTask {
          for sync in syncs {
            try await sync.finish(changedSince: seconds)
            report(sync)
          }
        }
      }
    }
  }
}
