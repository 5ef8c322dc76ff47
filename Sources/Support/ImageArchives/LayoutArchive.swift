import FoundationEssentials
package import OCI

/// Builds the index, tar headers and padding of an OCI layout archive. The caller streams the blobs between them.
package enum LayoutArchive {
  package static let trailer = [UInt8](repeating: 0, count: 1024)
  /// A header's size field has twelve octal digits.
  static let largestFile: Int64 = 1 << 36 - 1

  /// Returns the start of the archive: the files `oci-layout` and `index.json`.
  package static func index(of manifest: Descriptor, as name: String) throws -> [UInt8] {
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

  package static func padding(after size: Int64) -> [UInt8] { Array(repeating: 0, count: Int(-size & 511)) }

  /// A ustar header: https://www.gnu.org/software/tar/manual/html_node/Standard.html
  package static func header(_ name: String, size: Int64) -> [UInt8] {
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
