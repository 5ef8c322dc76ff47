import ChildProcess
package import ClusterModel
import Foundation
import Synchronization

extension Restic {
  package typealias Progress = @Sendable (_ doneBytes: Int64, _ totalBytes: Int64) -> Void

  /// How restic finds the files that it need not read again.
  package enum Parent: Sendable {
    /// restic searches all snapshots for the latest one of the same name and path.
    case latest
    case snapshot(id: String)
    /// restic reads every file, even if its metadata is unchanged.
    case ignored

    var options: [String] {
      switch self {
      case .latest: []
      case .snapshot(let id): ["--parent=\(id)"]
      case .ignored: ["--force"]
      }
    }
  }

  /// Thrown when some files could not be read. The rest are in a snapshot tagged as incomplete, which restores skip.
  package struct Incomplete: Error {
    package var message: String
  }

  /// A line of `backup --json`.
  private struct Line: Decodable, Equatable {
    var bytesDone: Int64?
    var filesDone: Int64?
    var totalBytes: Int64?
    var totalBytesProcessed: Int64?
    var snapshotId: String?
  }

  private struct Reading {
    var lines = LineSplitter()
    var status: Line?
    var summary: Line?
  }

  /// How long a backup may go without progress. There is no overall limit, because a first backup may take days.
  private static let stallTimeout = Duration.seconds(20 * 60)

  /// Uploads a directory or a file.
  /// - Throws: `Incomplete` if some files could not be read, besides the usual errors.
  package func upload(
    _ path: String, as snapshot: BackupSnapshot, parent: Parent, progress: @escaping Progress = { _, _ in }
  ) async throws -> Upload {
    let url = URL(filePath: path)
    var arguments = backupArguments(url.lastPathComponent, as: snapshot)
    arguments.insert(contentsOf: parent.options, at: 2)
    return try await upload(arguments, in: url.deletingLastPathComponent().path, as: snapshot, progress: progress)
  }

  /// Saves a stream as a file. If the source or this process fails, a truncated snapshot may remain.
  package func backUp(
    from source: @escaping ArchiveSource, named name: String, as snapshot: BackupSnapshot
  ) async throws -> Saved {
    // Without --force, restic would look for a parent snapshot, and fail if any snapshot is unreadable.
    let arguments =
      backupArguments(name, as: snapshot).dropLast(2) + ["--force", "--stdin", "--stdin-filename=\(name)"]
    return try await confirm(upload(Array(arguments), in: "/", input: source, as: snapshot) { _, _ in })
  }

  private func upload(
    _ arguments: [String], in directory: String, input: ArchiveSource? = nil, as snapshot: BackupSnapshot,
    progress: @escaping Progress
  ) async throws -> Upload {
    let reading = Collected(Reading())
    let exit = try await withCancellation(when: { try await stall(of: reading) }) {
      try await runUnlocked(arguments, in: directory, input: input, timeout: Self.longTimeout * 15) {
        if let status = Self.read($0, into: reading) { progress(status.bytesDone ?? 0, status.totalBytes ?? 0) }
      }
    }
    let summary = reading.value.withLock { $0.summary }
    if exit.messages.hasLostLock { throw await discardUnlockedBackup(summary?.snapshotId) }
    guard exit.status == 0 || exit.status == 3 else {
      throw exit.messages.error(status: exit.status, of: self)
    }
    guard let summary, let id = summary.snapshotId, !id.isEmpty else { throw missingSnapshot }
    let upload = Upload(idPrefix: id, snapshot: snapshot, sizeBytes: summary.totalBytesProcessed ?? 0)
    if exit.status != 0 { try await requireComplete(upload, despite: exit.messages.backupErrors, savedIn: directory) }
    return upload
  }

  /// Tags the snapshot as incomplete and throws `Incomplete`, unless restic's errors about files were harmless.
  /// - Parameter directory: restic's working directory during the backup.
  private func requireComplete(_ upload: Upload, despite report: BackupErrors, savedIn directory: String) async throws {
    let id = try await confirm(upload).id
    let unread = (report.unread + (try await absent(report.doubtful, from: id, savedIn: directory))).prefix(3)
    // Vanished files are expected only in a live backup, where the application may delete them while restic reads.
    let isExplained = report.hasVanishedFiles ? upload.snapshot.kind == .live : !report.doubtful.isEmpty
    if unread.isEmpty, isExplained { return }
    var message = "some files could not be read (\(unread.joined(separator: ", "))); check the node's disk"
    do { try await run(["tag", "--add", BackupSnapshot.incompleteTag, id], timeout: Self.shortTimeout) } catch {
      message += "; snapshot \(id.prefix(8)) could not be marked as incomplete, so remove it with 'restic forget'"
    }
    throw Incomplete(message: message)
  }

  /// Returns the `items` that are missing from the snapshot, sorted.
  /// - Parameter directory: restic's working directory during the backup.
  private func absent(_ items: Set<String>, from snapshot: String, savedIn directory: String) async throws -> [String] {
    struct Entry: Decodable { var path: String }
    if items.isEmpty { return [] }
    let real = URL(filePath: directory).resolvingSymlinksInPath().path
    // Ignore errors about "/". They concern the root of the parent snapshot, not a file of this backup.
    let state = Collected((lines: LineSplitter(), rest: items.subtracting(["/"])))
    try await run(["ls", "--json", "--no-lock", snapshot]) { piece in
      state.value.withLock { state in
        for line in state.lines.add(piece) {
          guard let path = try? JSONDecoder().decode(Entry.self, from: Data(line.utf8)).path else { continue }
          state.rest.subtract([directory + path, real + path, String(path.dropFirst())])
        }
      }
    }
    return state.value.withLock { $0.rest }.sorted().map { $0.clipped(toBytes: 300) }
  }

  /// Saves bytes through a temporary file. With `--stdin`, restic would save a truncated file if the daemon died.
  package func backUp(_ bytes: [UInt8], named name: String, as snapshot: BackupSnapshot) async throws -> Saved {
    let files = PrivateDirectory(for: "restic")
    defer { files.remove() }
    return try await confirm(upload(files.write(bytes, as: name), as: snapshot, parent: .ignored))
  }

  /// - Parameter name: the file or directory to save, inside restic's working directory. Backing up `.` from within the
  ///   directory would lose that directory's owner and attributes.
  func backupArguments(_ name: String, as snapshot: BackupSnapshot) -> [String] {
    let staging = ".warren-restore-" + String(repeating: "?", count: VolumeID.randomLength)
    let options = ["--host=\(snapshot.name)", "--time=\(snapshot.time.resticText)", "--exclude=\(staging)"]
    return ["backup", "--json"] + options + snapshot.tags.map { "--tag=\($0)" } + ["--", name]
  }

  /// Discards a backup that lost its lock, and returns the error to report. A concurrent prune may have deleted packs
  /// that this backup added to the index, and later backups would trust those index entries.
  private func discardUnlockedBackup(_ id: String?) async -> WarrenError {
    let problem = "the backup's lock on \(repository) was removed, so a prune may have deleted its data"
    // Newer versions of restic renamed this command to "repair index", but still accept "rebuild-index".
    let repairs = (id.map { [["forget", $0]] } ?? []) + [["rebuild-index"]]
    do {
      for command in repairs { try await run(command) }
    } catch {
      let commands = repairs.map { "'restic \($0.joined(separator: " "))'" }.joined(separator: " and ")
      return WarrenError(.dataLoss, "\(problem); later backups may be damaged until you run \(commands)", cause: error)
    }
    return WarrenError(.conflict, "\(problem); it was discarded; compare the clocks of the machines, and back up again")
  }

  /// - Returns: the latest progress report from restic.
  private static func read(_ piece: [UInt8], into reading: Collected<Reading>) -> Line? {
    let decoder = JSONDecoder()
    decoder.keyDecodingStrategy = .convertFromSnakeCase
    return reading.value.withLock { reading in
      for text in reading.lines.add(piece) {
        guard let line = try? decoder.decode(Line.self, from: Data(text.drop { $0 != "{" }.utf8)) else { continue }
        if line.snapshotId == nil { reading.status = line } else { reading.summary = line }
      }
      return reading.status
    }
  }

  private func stall(of reading: Collected<Reading>) async throws -> any Error {
    var before: Line?
    repeat {
      before = reading.value.withLock { $0.status }
      try await Task.sleep(for: Self.stallTimeout)
    } while before != reading.value.withLock({ $0.status })
    return ResticMessages(of: repository).timeout(after: Self.stallTimeout, of: self)
  }
}
