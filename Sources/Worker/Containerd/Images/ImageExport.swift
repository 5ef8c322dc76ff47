import ClusterModel
import ImageArchives
import OCI
import SwiftProtobuf

/// An image as an OCI layout archive, read from containerd a piece at a time.
actor ImageExport {
  private enum Piece {
    case bytes([UInt8])
    case blob(Digest, offset: Int64, size: Int64)
  }

  private static let pieceBytes: Int64 = 1 << 20
  private let client: ContainerdClient
  private var pieces: ArraySlice<Piece>

  /// - Parameter indexes: the image indexes of `parts`, with their sizes. Exporting them keeps the image's digest
  ///   unchanged, which matters because service revisions are pinned to that digest.
  init(
    _ entry: ImageNames.Entry, _ parts: ImageInstaller.Parts, indexes: [(Digest, Int64)], client: ContainerdClient
  ) throws {
    var all = [Piece.bytes(try LayoutArchive.index(of: entry.target, as: entry.name))]
    var seen: Set<Digest> = []
    let blobs = ([parts.manifestDescriptor, parts.manifest.config] + parts.manifest.layers).map { ($0.digest, $0.size) }
    for (digest, size) in indexes + blobs where seen.insert(digest).inserted {
      let content = stride(from: 0, to: size, by: Int(Self.pieceBytes)).map {
        Piece.blob(digest, offset: $0, size: min(Self.pieceBytes, size - $0))
      }
      all += Self.file("blobs/" + "\(digest)".replacing(":", with: "/"), size: size, content)
    }
    (self.client, pieces) = (client, (all + [.bytes(LayoutArchive.trailer)])[...])
  }

  func next() async throws -> [UInt8]? {
    switch pieces.popFirst() {
    case nil: nil
    case .bytes(let bytes): bytes
    case .blob(let digest, let offset, let size):
      try await client.call("read content \(digest)") { [client] metadata, options in
        try await client.content.read(
          .with { ($0.digest, $0.offset, $0.size) = ("\(digest)", offset, size) }, metadata: metadata, options: options
        ) {
          try await $0.messages.reduce(into: [UInt8]()) { $0 += $1.data }
        }
      }
    }
  }

  private static func file(_ name: String, size: Int64, _ content: [Piece]) -> [Piece] {
    let end = LayoutArchive.padding(after: size)
    return [.bytes(LayoutArchive.header(name, size: size))] + content + (end.isEmpty ? [] : [.bytes(end)])
  }
}
