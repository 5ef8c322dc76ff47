package import ClusterModel
import FoundationEssentials
import NIOCore
import OCI

/// Passes one node's export of an image on to another node, without trusting the exporting node.
///
/// The relay copies the blobs into a new archive, and writes a new index with one name and one digest. Every version of
/// Warren checks each blob's digest on load, so the exporting node cannot substitute another image.
package actor ImageRelay {
  private let reader: TarReader
  private var index: [UInt8]?
  private var remainingBytes: Int64
  private var padding: [UInt8] = []
  private var hasEnded = false

  private init(_ reader: TarReader, index: [UInt8], limit: Int64) {
    self.reader = reader
    self.index = index
    remainingBytes = limit
  }

  /// - Parameter record: the expected digests and size of the image; nil accepts any.
  /// - Throws: if the export does not begin with an index that lists this image and no other.
  package static func archive(
    from export: AsyncThrowingStream<[UInt8], any Error>, of name: String, matching record: ImageRecord?
  ) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    let reader = TarReader(export)
    guard try await reader.next()?.path == "oci-layout", try await reader.next()?.path == "index.json" else {
      throw refusal("does not begin with an index")
    }
    let bytes = try await reader.readAll(limit: 1 << 16)
    guard let entries = try? JSONDecoder().decode(Index.self, from: Data(bytes)).manifests, entries.count == 1,
      try ImageArchive.name(of: entries[0])?.description == name,
      record?.digests.contains("\(entries[0].digest)") != false
    else { throw refusal("is not the image that was loaded") }
    // The margin allows for tar headers, and for the manifest, which `docker save` archives do not include.
    let limit = record.map { $0.archiveBytes + Int64(ImageArchive.maximumDocument) } ?? .max
    let relay = ImageRelay(reader, index: try LayoutArchive.index(of: entries[0], as: name), limit: limit)
    return AsyncThrowingStream { try await relay.next() }
  }

  private func next() async throws -> [UInt8]? {
    if let index = index.take() { return index }
    if hasEnded { return nil }
    if let chunk = try await reader.read() { return Array(chunk.readableBytesView) }
    guard let entry = try await reader.next() else {
      hasEnded = true
      return padding + LayoutArchive.trailer
    }
    guard entry.kind == .file, let digest = ImageArchive.digest(ofBlobAt: entry.path) else {
      throw Self.refusal("has a file that is not a blob")
    }
    remainingBytes -= Int64(TarHeader.size)
    // A size that overflowed the header's size field would make the receiver parse the rest of the blob as more files.
    guard entry.size <= min(remainingBytes, LayoutArchive.largestFile) else { throw Self.refusal("is too large") }
    remainingBytes -= entry.size
    let header = LayoutArchive.header(ImageArchive.blobDirectory + digest.hex, size: entry.size)
    return exchange(&padding, with: LayoutArchive.padding(after: entry.size)) + header
  }

  private static func refusal(_ reason: String) -> WarrenError {
    WarrenError(.dataLoss, "the copy \(reason); load the image again with 'warren image load'")
  }
}
