package import ChildProcess
import ClusterModel
import Synchronization

/// Decompresses an archive, whose format is recognised by its first bytes.
///
/// The gzip and zstd programs do the work: gzip is on every Linux machine, neither library has a maintained streaming
/// Swift binding, and untrusted data is safer in a separate process. The pipes bound the memory.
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

  /// The suffix that this compression adds to the media type `application/vnd.oci.image.layer.v1.tar`.
  var layerSuffix: String { "+\(rawValue)" }

  /// Runs `body` on the decompressed bytes of `archive`. `body` must read them to the end.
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
      // Prefer the decompressor's message, which says why its output ended early.
      guard let line = errors.withLock({ $0 }).split(separator: UInt8(ascii: "\n")).first else { throw error }
      throw TarReader.damaged(String(decoding: line, as: UTF8.self))
    }
  }
}
