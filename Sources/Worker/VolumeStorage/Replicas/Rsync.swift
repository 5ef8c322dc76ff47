import ChildProcess
import ClusterModel
import Foundation

/// Runs the sending or receiving side of rsync 3.2 or later on a connected socket. Each side builds its own command
/// line, and accepts no arguments from its peer.
package struct Rsync: Codable, Equatable, Sendable {
  /// A transfer fails after this long without any traffic.
  package static let timeoutSeconds = 120
  /// The range of block sizes: from a database page to rsync's maximum.
  private static let blockRange = (8 << 10)...(128 << 10)
  /// A replacement for ssh as rsync's remote shell. It connects the rsync client to descriptor 3.
  private static let remoteShell = "sh -c 'exec 4<&0; cat <&4 >&3 & exec cat <&3'"
  /// The capability flags that an rsync 3.2 client sends to its server.
  private static let capabilities = "-e.LsfxCIv"
  private static let partialTransfer: Int32 = 23
  private static let vanishedFiles: Int32 = 24
  /// rsync's exit codes for errors of the socket or the stream, and for its timeout.
  private static let connectionFailures: Set<Int32> = [10, 12, 30]

  /// Whether to pass `--sparse`. It is set only when new holes are needed, because `--sparse` makes rsync rewrite every
  /// run of zeros in the files that it updates. A sparse run must be followed by a normal one: rsync before 3.3 keeps
  /// the old bytes where a file now ends in zeros, and exits with 0 (see its NEWS for 3.3.0).
  package var makesHoles = false
  /// The size of the largest file, which determines the block size. rsync keeps a whole file's checksums in memory, so
  /// a large file needs large blocks.
  var largestFileBytes = 0

  package init() {}

  package static func requireProgram() throws {
    if SearchPath().find("rsync") != nil { return }
    throw WarrenError(.unimplemented, "rsync is not installed; install it with 'apt-get install rsync'")
  }

  private var options: [String] {
    var block = Self.blockRange.lowerBound
    while block < Self.blockRange.upperBound, largestFileBytes / block > 1 << 20 { block *= 2 }
    // Unlike -X, -XX also copies rsync's own extended attributes, which a backup server's volume may contain.
    return [
      "--archive", "--hard-links", "--acls", "-XX", "--numeric-ids", "--modify-window=-1", "--inplace",
      "--delete-before", "--force", "--compress", "--compress-level=1", "--timeout=\(Self.timeoutSeconds)",
      "--block-size=\(block)",
    ] + (makesHoles ? ["--sparse"] : [])
  }

  /// - Parameters:
  ///   - mayChange: whether the tree is in use, in which case files may vanish or shrink.
  ///   - bandwidth: in bytes per second.
  ///   - progress: receives the number of bytes of changed files processed so far.
  /// - Returns: false when some files could not be sent.
  package func send(
    _ tree: OriginalData, over socket: Int32, mayChange: Bool, bandwidth: Int64?,
    progress: @Sendable (Int64) async throws -> Void
  ) async throws -> Bool {
    let limit = bandwidth.map { ["--bwlimit=\($0 >> 10)"] } ?? []
    let own = ["--info=progress2", "--no-human-readable", "--blocking-io", "--rsh=\(Self.remoteShell)"]
    let arguments = options + limit + own + ["/volume/data", "peer:/volume/"]
    return try await run(.sender, arguments, in: tree, over: socket, mayChange: mayChange, progress: progress)
  }

  /// Receives files into the entry named `data` inside `directory`.
  func receive(into directory: OriginalData, over socket: Int32, mayChange: Bool) async throws {
    let arguments = ["--server", Self.capabilities] + options + [".", "/volume/"]
    _ = try await run(.receiver, arguments, in: directory, over: socket, mayChange: mayChange) { _ in }
  }

  private func run(
    _ side: RsyncJail.Side, _ arguments: [String], in tree: OriginalData, over socket: Int32, mayChange: Bool,
    progress: @Sendable (Int64) async throws -> Void
  ) async throws -> Bool {
    try Self.requireProgram()
    // Run rsync by name rather than by path, because the jail has only a part of the search path.
    var command = try await onOwnThread { try RsyncJail.command(side, tree: tree, running: ["rsync"] + arguments) }
    command.input = .descriptor(socket)
    let exit = try await command.runUntilCancelled { output in
      for try await piece in output {
        if let done = Self.doneBytes(in: piece) { try await progress(done) }
      }
    }
    guard let status = exit.status else {
      throw WarrenError(.unavailable, "rsync was killed while it copied \(tree.name); check the node's memory")
    }
    if status == 0 || (mayChange && status == Self.vanishedFiles) { return true }
    let faults = Self.faults(in: exit.errors)
    // Do not throw on the receiver. The sender gets the same status along with the file names, and will not commit.
    if side == .receiver, status == Self.partialTransfer { return false }
    // Tolerate only the error for a file that shrank during the read. Stopping the writers would not fix other errors.
    if mayChange, status == Self.partialTransfer, Self.hasOnlyShrunkFiles(faults) { return false }
    throw Self.failure(status, faults: faults.isEmpty ? exit.errors : faults, name: tree.name)
  }

  /// Returns rsync's errors without the notes about deleted files, of which a busy volume has many.
  static func faults(in errors: String) -> String {
    errors.split(separator: "\n").filter { !$0.contains(" has vanished: ") }.joined(separator: "\n")
  }

  /// Whether each error about a file says that it became shorter while it was read.
  static func hasOnlyShrunkFiles(_ faults: String) -> Bool {
    // The other lines are summaries, such as "rsync error: some files/attrs were not transferred".
    let ofFiles = faults.split(separator: "\n").filter { $0.hasPrefix("rsync: ") }
    return !ofFiles.isEmpty && ofFiles.allSatisfy { $0.contains("No data available") }
  }

  /// Parses the byte count of rsync's last progress report, which is the first field after a carriage return.
  private static func doneBytes(in output: [UInt8]) -> Int64? {
    guard let start = output.lastIndex(of: UInt8(ascii: "\r")) else { return nil }
    let fields = String(decoding: output[(start + 1)...], as: UTF8.self).split(separator: " ")
    return fields.count > 1 ? Int64(fields[0]) : nil
  }

  static func failure(_ status: Int32, faults: String, name: String) -> WarrenError {
    if faults.contains("No space left") || faults.contains("quota exceeded") {
      return WarrenError(.resourceExhausted, "no room for \(name): the receiving disk is full; free some space")
    }
    let lasting = faults.split(separator: "\n").filter { !$0.contains("No data available") }.joined(separator: "\n")
    let said = Program.firstLines(of: lasting.isEmpty ? faults : lasting).clipped(toBytes: 500)
    if connectionFailures.contains(status) || said.contains("Broken pipe") {
      return WarrenError(.unavailable, "the transfer of \(name) was cut off (\(said)); check both nodes")
    }
    return WarrenError(.failedPrecondition, "rsync could not copy \(name) (\(said)); check the disks of both nodes")
  }
}
