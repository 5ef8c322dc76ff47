package import ChildProcess
import ClusterModel
import Synchronization

/// Undoes the compression of an archive, recognised by its first bytes.
///
/// By the gzip and zstd programs: gzip is on every Linux machine, neither library has a maintained Swift binding that
/// streams, and a decompressor fed with outside data is better off in a process of its own. Memory is bounded by the
/// pipes.
package enum Decompression: String, Sendable {
  case gzip, zstd

  package static let magicBytes = 4

  package init?(magic: [UInt8]) {
    if magic.starts(with: [0x1f, 0x8b]) {
      self = .gzip
    } else if magic.starts(with: [0x28, 0xb5, 0x2f, 0xfd]) {
      self = .zstd
    } else {
      return nil
    }
  }

  /// What to call a layer with this compression, after `application/vnd.oci.image.layer.v1.tar`.
  var layerSuffix: String { "+\(rawValue)" }

  /// Runs `body` on the plain bytes of `archive`. It must read to the end.
  /// - Throws: what `body` throws, or `WarrenError` if the compressed data is damaged.
  package static func read<R: Sendable>(
    _ archive: AsyncThrowingStream<[UInt8], any Error>, _ body: (ChildCommand.Output) async throws -> R
  ) async throws -> R {
    var head: [UInt8] = []
    while head.count < magicBytes, let chunk = try await archive.first(where: { _ in true }) { head += chunk }
    guard !head.isEmpty else { throw TarReader.damaged("it is empty") }
    let unread = Mutex<[UInt8]?>(head)
    let whole = AsyncThrowingStream {
      if let head = unread.withLock({ $0.take() }) { return head }
      return try await archive.first { _ in true }
    }
    guard let format = Decompression(magic: head) else { return try await body(whole) }
    return try await format.filter(whole, body)
  }

  private func filter<R: Sendable>(
    _ compressed: ChildCommand.Output, _ body: (ChildCommand.Output) async throws -> R
  ) async throws -> R {
    var command = ChildCommand(rawValue, ["-d", "-c", "-q"])
    command.input = .stream { write in for try await chunk in compressed { try await write(chunk) } }
    command.remedy = "install it with 'apt-get install \(rawValue)', or load the archive uncompressed"
    let errors = Mutex<[UInt8]>([])
    let note: ChildCommand.ErrorReader = { piece in errors.withLock { $0 += piece.prefix(1024 - $0.count) } }
    do {
      let exit = try await command.runUntilCancelled(errors: note, reading: body)
      guard exit.succeeded else { throw TarReader.damaged("its compressed data is damaged") }
      return exit.output
    } catch {
      try Task.checkCancellation()
      // The decompressor knows why its output ended early.
      guard let line = errors.withLock({ $0 }).split(separator: UInt8(ascii: "\n")).first else { throw error }
      throw TarReader.damaged(String(decoding: line, as: UTF8.self))
    }
  }
}
