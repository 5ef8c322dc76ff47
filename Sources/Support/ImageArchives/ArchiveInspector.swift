import AsyncAlgorithms
package import ClusterModel
import FoundationEssentials
import NIOCore
import OCI

import struct Crypto.SHA256

/// Reads the image names and digests from an archive that a user loads, without containerd or a stored copy.
package struct ArchiveInspector {
  /// Decides whether the images may be loaded.
  /// - Parameter absent: the digests of the blobs that the images need, and whose bytes are not in the archive.
  package typealias Approval = @Sendable (_ images: [ImageRecord], _ absent: Set<String>) throws -> Void

  /// Limits on indexes and manifests, because they are read into memory and their digests are written to the Raft log.
  private static let largestIndex = 1 << 20
  private static let mostDigests = 4096

  /// Whether to hash the blobs that are named by their digest. A node verifies only those that it does not have yet.
  private let hashesAll: Bool
  private var children: [Digest: [Digest]] = [:]
  private var manifests: [Digest: Manifest] = [:]
  private var childCount = 0
  /// The blobs whose bytes are in the archive.
  private var carried: Set<Digest> = []

  /// Inspects the archive while `load` consumes it.
  /// - Parameter approve: called before `load` sees the archive's end. If it throws, the node tags none of the images.
  /// - Throws: the error from `load` if both loading and inspection fail, so that the user sees the node's description
  ///   of a damaged archive.
  package static func inspect(
    _ source: AsyncThrowingStream<[UInt8], any Error>, approve: Approval? = nil,
    during load: (AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage]
  ) async throws -> (loaded: [NodeImage], records: [ImageRecord]) {
    let copies = AsyncChannel<[UInt8]>()
    let contents = Task { try await read(copies, hashesAll: approve != nil) }
    defer {
      copies.finish()
      contents.cancel()
    }
    let loaded = try await load(
      AsyncThrowingStream {
        guard let chunk = try await source.first(where: { _ in true }) else {
          copies.finish()
          try await approve?(contents.value.images, contents.value.absent)
          return nil
        }
        await copies.send(chunk)
        return chunk
      })
    copies.finish()
    do {
      let found = try await contents.value.images
      return (loaded, found)
    } catch let error as WarrenError {
      throw WarrenError(
        error.code, "the images were loaded, but other nodes cannot copy them; on the leader, \(error.message)")
    }
  }

  private struct Contents: Sendable {
    let images: [ImageRecord]
    let absent: Set<String>
  }

  private static func read(_ chunks: AsyncChannel<[UInt8]>, hashesAll: Bool) async throws -> Contents {
    // Finish the channel even after an error, or the sender would wait for a reader forever.
    defer { chunks.finish() }
    return try await Decompression.read(AsyncThrowingStream { await chunks.first { _ in true } }) { plain in
      var inspector = ArchiveInspector(hashesAll: hashesAll)
      let archive = try await ImageArchive(reading: plain) { try await inspector.describe($0, $1) }
      return try inspector.contents(of: archive)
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
      if named == nil || hashesAll { chunk.withUnsafeReadableBytes { hash.update(bufferPointer: $0) } }
    }
    let hashed = Digest(bytes: hash.finalize())
    let digest = named ?? hashed
    if hashesAll, digest != hashed { throw TarReader.damaged("the content of \(entry.path) does not have that digest") }
    carried.insert(digest)
    if let index = try? JSONDecoder().decode(Index.self, from: Data(head)) {
      children[digest] = index.manifests.map(\.digest)
      childCount += index.manifests.count
    }
    if let manifest = try? JSONDecoder().decode(Manifest.self, from: Data(head)) {
      manifests[digest] = manifest
      childCount += manifest.layers.count
    }
    if childCount > Self.mostDigests { throw Self.tooLarge }
    return .init(digest: digest, size: entry.size, compression: Decompression(magic: head))
  }

  private mutating func contents(of archive: ImageArchive) throws -> Contents {
    let bytes = archive.files.values.reduce(0) { $0 + $1.size }
    var records: [ImageReference: ImageRecord] = [:]
    var absent: Set<Digest> = []
    var count = 0
    for image in try archive.images(for: nil) {
      let (target, newManifest) = try image.source.target()
      if let newManifest { manifests[target.digest] = try JSONDecoder().decode(Manifest.self, from: Data(newManifest)) }
      var record = records[image.name] ?? ImageRecord(reference: "\(image.name)", digests: [], archiveBytes: bytes)
      var pending = [target.digest]
      while let digest = pending.popLast() {
        guard record.digests.insert("\(digest)").inserted else { continue }
        pending += children[digest] ?? []
        count += 1
        if count > Self.mostDigests { throw Self.tooLarge }
        if let manifest = manifests[digest] {
          record.layers.formUnion(manifest.layers.map(\.digest.description))
          absent.formUnion(([manifest.config] + manifest.layers).map(\.digest).filter { !carried.contains($0) })
        } else if children[digest] == nil {
          // Also a document that was too large to read here: what it refers to is unknown.
          absent.insert(digest)
        }
      }
      records[image.name] = record
    }
    return Contents(images: Array(records.values), absent: Set(absent.map(\.description)))
  }

  private static var tooLarge: WarrenError {
    WarrenError(
      .resourceExhausted, "an archive may have \(mostDigests) manifests and layers; split it, and load the parts")
  }
}
