import AsyncAlgorithms
package import ClusterModel
import FoundationEssentials
import NIOCore
import OCI

import struct Crypto.SHA256

/// Reads the image names and digests from an archive that an administrator loads, without containerd or a stored copy.
package struct ArchiveInspector {
  /// Limits on OCI indexes, because an index is read into memory and its digests are written to the Raft log.
  private static let largestIndex = 1 << 20
  private static let mostDigests = 4096

  private var children: [Digest: [Digest]] = [:]
  private var childCount = 0

  /// Inspects the archive while `load` consumes it.
  /// - Parameter approve: called before `load` sees the archive's end. If it throws, the node tags none of the images.
  /// - Throws: the error from `load` if both loading and inspection fail, so that the user sees the node's description
  ///   of a damaged archive.
  package static func inspect(
    _ source: AsyncThrowingStream<[UInt8], any Error>, approve: (@Sendable ([ImageRecord]) throws -> Void)? = nil,
    during load: (AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage]
  ) async throws -> (loaded: [NodeImage], records: [ImageRecord]) {
    let copies = AsyncChannel<[UInt8]>()
    let records = Task { try await read(copies) }
    defer {
      copies.finish()
      records.cancel()
    }
    let loaded = try await load(
      AsyncThrowingStream {
        guard let chunk = try await source.first(where: { _ in true }) else {
          copies.finish()
          try await approve?(records.value)
          return nil
        }
        await copies.send(chunk)
        return chunk
      })
    copies.finish()
    do {
      let found = try await records.value
      return (loaded, found)
    } catch let error as WarrenError {
      throw WarrenError(
        error.code, "the images were loaded, but other nodes cannot copy them; on the leader, \(error.message)")
    }
  }

  private static func read(_ chunks: AsyncChannel<[UInt8]>) async throws -> [ImageRecord] {
    // Finish the channel even after an error, or the sender would wait for a reader forever.
    defer { chunks.finish() }
    return try await Decompression.read(AsyncThrowingStream { await chunks.first { _ in true } }) { plain in
      var inspector = ArchiveInspector()
      let archive = try await ImageArchive(reading: plain) { try await inspector.describe($0, $1) }
      return try inspector.records(of: archive)
    }
  }

  private mutating func describe(
    _ entry: TarReader.Entry, _ reader: TarReader
  ) async throws -> ImageArchive.StoredFile {
    let named = ImageArchive.digest(ofBlobAt: entry.path)
    let keptBytes = entry.size <= Self.largestIndex ? Self.largestIndex : Decompression.magicBytes
    var head: [UInt8] = []
    var hash = SHA256()
    while let chunk = try await reader.read() {
      head += chunk.readableBytesView.prefix(keptBytes - head.count)
      // Do not hash a blob that is named by its digest, because every node verifies such a blob when loading the image.
      if named == nil { chunk.withUnsafeReadableBytes { hash.update(bufferPointer: $0) } }
    }
    let digest = named ?? Digest(bytes: hash.finalize())
    if let index = try? JSONDecoder().decode(Index.self, from: Data(head)) {
      children[digest] = index.manifests.map(\.digest)
      childCount += index.manifests.count
      if childCount > Self.mostDigests { throw Self.tooLarge }
    }
    return .init(digest: digest, size: entry.size, compression: Decompression(magic: head))
  }

  private func records(of archive: ImageArchive) throws -> [ImageRecord] {
    var digests: [ImageReference: Set<String>] = [:]
    var count = 0
    for image in try archive.images(for: nil) {
      var pending = [try image.source.target().descriptor.digest]
      while let digest = pending.popLast() {
        guard digests[image.name, default: []].insert("\(digest)").inserted else { continue }
        pending += children[digest] ?? []
        count += 1
        if count > Self.mostDigests { throw Self.tooLarge }
      }
    }
    let bytes = archive.files.values.reduce(0) { $0 + $1.size }
    return digests.map { ImageRecord(reference: "\($0.key)", digests: $0.value, archiveBytes: bytes) }
  }

  private static var tooLarge: WarrenError {
    WarrenError(.resourceExhausted, "an archive may have \(mostDigests) manifests; split it, and load the parts")
  }
}
