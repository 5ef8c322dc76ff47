import AsyncAlgorithms
import ClusterModel
import FileCopy
import Synchronization

extension Tar {
  private static let magicBytes = 4

  /// Unpacks an archive into a directory, which must be new. In a new directory tar cannot write outside: it refuses
  /// names with `..`, makes absolute names relative, and creates links that point outside only at the end.
  /// https://www.gnu.org/software/tar/manual/html_node/Integrity.html
  /// - Throws: `invalidArgument` if the archive is incomplete.
  static func extract(_ archive: @escaping ArchiveSource, into directory: String) async throws -> TarScanner.Summary {
    try await decompressing(archive, for: .volumeImport) { try await unpack($0, into: directory) }
  }

  /// Runs `body` with the archive, which is decompressed first if it is in gzip or zstd format.
  static func decompressing<Result>(
    _ archive: @escaping ArchiveSource, for use: ArchiveUse, _ body: (@escaping ArchiveSource) async throws -> Result
  ) async throws -> Result {
    let pieces = AsyncThrowingChannel<[UInt8], any Error>()
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        do {
          try await archive { piece in
            await pieces.send(piece)
            try Task.checkCancellation()
          }
          pieces.finish()
        } catch { pieces.fail(error) }
      }
      defer { group.cancelAll() }
      var head: [UInt8] = []
      for try await piece in pieces {
        head += piece
        if head.count >= magicBytes { break }
      }
      let whole: ArchiveSource = { [head] write in
        try await write(head)
        for try await piece in pieces { try await write(piece) }
      }
      guard let program = decompressor(for: head) else { return try await body(whole) }
      return try await body(decompressed(whole, by: program, for: use))
    }
  }

  private static func decompressor(for head: [UInt8]) -> String? {
    if head.starts(with: [0x1f, 0x8b]) { return "gzip" }
    // The second magic number marks a zstd skippable frame, with which the output of pzstd begins.
    let isZstd = head.starts(with: [0x28, 0xb5, 0x2f, 0xfd]) || head.starts(with: [0x50, 0x2a, 0x4d, 0x18])
    return isZstd ? "zstd" : nil
  }

  /// Decompresses in a separate process instead of in tar, because `TarScanner` needs the uncompressed stream.
  private static func decompressed(
    _ archive: @escaping ArchiveSource, by program: String, for use: ArchiveUse
  ) -> ArchiveSource {
    { write in
      try await Program.run(
        program, ["--decompress", "--stdout"], to: "unpack the archive", package: program,
        failure: { use.badArchive("is cut off or damaged (\($0))", "copy or export it again") }, input: archive,
        output: write)
    }
  }

  private static func unpack(
    _ archive: @escaping ArchiveSource, into directory: String
  ) async throws -> TarScanner.Summary {
    let scanner = Mutex(TarScanner())
    let input: ArchiveSource = { write in
      try await archive { piece in
        try scanner.withLock { try $0.scan(piece) }
        try await write(piece)
      }
      // Report a truncated archive here, before tar does so with its own message.
      _ = try scanner.withLock { try $0.finish() }
    }
    let arguments = [
      "--extract", "--file=-", "--same-owner", "--same-permissions", "--read-full-records", "--ignore-zeros",
      "--warning=none", "--directory", directory,
    ]
    try await Program.run("tar", arguments + exact, to: "unpack the archive", input: input)
    return try scanner.withLock { try $0.finish() }
  }
}
