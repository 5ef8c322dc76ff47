/// A placeholder in an image archive for a layer that the receiving node already has. It is encoded as the target name
/// of a hard link in the tar file.
package struct OmittedLayer: Sendable {
  package static let magicBytes = 4

  package let digest: Digest
  package let size: Int64
  /// The layer's first bytes, which identify its compression.
  package let magic: UInt32

  package init(digest: Digest, size: Int64, head: some Sequence<UInt8>) {
    self.digest = digest
    self.size = size
    magic = head.prefix(Self.magicBytes).reduce(0) { $0 << 8 | UInt32($1) }
  }

  package init?(link: String) {
    let parts = link.split(separator: "/")
    guard parts.count == 4, parts[0] == "warren-layer", let digest = try? Digest(hex: String(parts[1])),
      let size = Int64(parts[2]), (1..<1 << 40).contains(size), let magic = UInt32(parts[3], radix: 16)
    else { return nil }
    self.digest = digest
    self.size = size
    self.magic = magic
  }

  package var link: String { "warren-layer/\(digest.hex)/\(size)/\(String(magic, radix: 16))" }
  package var head: [UInt8] { withUnsafeBytes(of: magic.bigEndian, Array.init) }
}
