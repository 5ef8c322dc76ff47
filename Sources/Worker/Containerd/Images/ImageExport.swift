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

  init(_ parts: ImageInstaller.Parts, as name: String, client: ContainerdClient) throws {
    let manifest = parts.manifestDescriptor
    var all = [Piece.bytes(try LayoutArchive.index(of: manifest, as: name))]
    var seen: Set<Digest> = []
    for blob in [manifest, parts.manifest.config] + parts.manifest.layers where seen.insert(blob.digest).inserted {
      let content = stride(from: 0, to: blob.size, by: Int(Self.pieceBytes)).map {
        Piece.blob(blob.digest, offset: $0, size: min(Self.pieceBytes, blob.size - $0))
      }
      all += Self.file("blobs/" + "\(blob.digest)".replacing(":", with: "/"), size: blob.size, content)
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
