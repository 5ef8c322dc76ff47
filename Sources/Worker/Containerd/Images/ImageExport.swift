import ClusterModel
import FoundationEssentials
import OCI
import SwiftProtobuf

/// An image as an OCI layout archive, read from containerd a piece at a time.
actor ImageExport {
  private enum Piece {
    case bytes([UInt8])
    case blob(Digest, offset: Int64, size: Int64)
  }

  static let trailer = [UInt8](repeating: 0, count: 1024)
  /// Twelve octal digits.
  static let largestFile: Int64 = 1 << 36 - 1
  private static let pieceBytes: Int64 = 1 << 20
  private let client: ContainerdClient
  private var pieces: ArraySlice<Piece>

  init(_ parts: ImageInstaller.Parts, as name: String, client: ContainerdClient) throws {
    let manifest = parts.manifestDescriptor
    var all = [Piece.bytes(try Self.index(of: manifest, as: name))]
    var seen: Set<Digest> = []
    for blob in [manifest, parts.manifest.config] + parts.manifest.layers where seen.insert(blob.digest).inserted {
      let content = stride(from: 0, to: blob.size, by: Int(Self.pieceBytes)).map {
        Piece.blob(blob.digest, offset: $0, size: min(Self.pieceBytes, blob.size - $0))
      }
      all += Self.file("blobs/" + "\(blob.digest)".replacing(":", with: "/"), size: blob.size, content)
    }
    (self.client, pieces) = (client, (all + [.bytes(Self.trailer)])[...])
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

  /// The files before the blobs.
  static func index(of manifest: Descriptor, as name: String) throws -> [UInt8] {
    var entry = manifest
    entry.annotations = ["io.containerd.image.name": name]
    let documents = [
      ("oci-layout", Array(#"{"imageLayoutVersion":"1.0.0"}"#.utf8)),
      ("index.json", Array(try JSONEncoder().encode(Index(manifests: [entry])))),
    ]
    return documents.flatMap { path, bytes -> [UInt8] in
      let size = Int64(bytes.count)
      return header(path, size: size) + bytes + padding(after: size)
    }
  }

  private static func file(_ name: String, size: Int64, _ content: [Piece]) -> [Piece] {
    let end = padding(after: size)
    return [.bytes(header(name, size: size))] + content + (end.isEmpty ? [] : [.bytes(end)])
  }

  static func padding(after size: Int64) -> [UInt8] { Array(repeating: 0, count: Int(-size & 511)) }

  /// A ustar header: https://www.gnu.org/software/tar/manual/html_node/Standard.html
  static func header(_ name: String, size: Int64) -> [UInt8] {
    var header = [UInt8](repeating: 0, count: 512)
    func put(_ text: String, at offset: Int) {
      header.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
    }
    for (text, offset) in [
      (name, 0), ("0000644", 100), (String(size, radix: 8), 124), ("        0", 148), ("ustar\u{0}00", 257),
    ] {
      put(text, at: offset)
    }
    put(String(header.reduce(0) { $0 + Int($1) }, radix: 8) + "\0", at: 148)
    return header
  }
}
