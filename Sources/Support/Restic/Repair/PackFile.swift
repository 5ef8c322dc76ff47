import Crypto
import Foundation

/// An entry of the index: one encrypted piece of a file or of a directory, and its place in a pack.
struct Blob: Decodable, Sendable {
  enum Kind: String, Decodable {
    case data, tree
  }

  enum CodingKeys: String, CodingKey {
    case id, offset, length
    case kind = "type"
    case uncompressedLength = "uncompressed_length"
  }

  /// The size of a placeholder blob: one byte plus the encryption overhead. Real compressed blobs are always longer.
  static let placeholderBytes = MasterKey.overheadBytes + 1

  var id: String
  var kind: Kind
  var offset: UInt32
  var length: UInt32
  /// Nil unless the blob is compressed.
  var uncompressedLength: UInt32?

  var plaintextLength: UInt32 { uncompressedLength ?? UInt32(clamping: Int(length) - MasterKey.overheadBytes) }

  /// See `PackFile.placeholders`.
  var isPlaceholder: Bool { uncompressedLength != nil && length == Self.placeholderBytes }

  /// Returns the blob's bytes, which are fewer than `length` if the pack is truncated.
  func bytes(in pack: [UInt8]) -> ArraySlice<UInt8> { pack.dropFirst(Int(offset)).prefix(Int(length)) }
}

/// A new pack: sealed blobs, a sealed header that lists them, and the length of that header.
/// See "Pack Format" in https://restic.readthedocs.io/en/stable/100_references.html.
struct PackFile: Sendable {
  /// The limit of blobs in one pack, because restic rejects a header larger than 16 MiB.
  private static let mostBlobs = 100_000

  let bytes: [UInt8]
  let id: String

  /// - Parameter blobs: the blobs to store, each with its sealed bytes.
  init(_ blobs: [(blob: Blob, sealed: ArraySlice<UInt8>)], key: MasterKey) throws {
    var header: [UInt8] = []
    for (blob, sealed) in blobs {
      header.append((blob.kind == .tree ? 1 : 0) + (blob.uncompressedLength == nil ? 0 : 2))
      header += Self.littleEndian(UInt32(sealed.count))
      header += blob.uncompressedLength.map(Self.littleEndian) ?? []
      header += Self.bytes(ofHex: blob.id)
    }
    let sealedHeader = try key.seal(header)
    bytes = blobs.flatMap(\.sealed) + sealedHeader + Self.littleEndian(UInt32(sealedHeader.count))
    id = Self.id(of: bytes)
  }

  /// Creates packs that list the given data blobs but hold invalid contents. Write them only to a private repository: a
  /// backup would assume that the listed blobs are stored, and would not upload them.
  /// - Parameter lengths: the plaintext length of each blob, by its id.
  static func placeholders(for lengths: [String: UInt32], key: MasterKey) throws -> [PackFile] {
    let zeros = [UInt8](repeating: 0, count: Blob.placeholderBytes)[...]
    let blobs = lengths.map { Blob(id: $0.key, kind: .data, offset: 0, length: 0, uncompressedLength: $0.value) }
    return try stride(from: 0, to: blobs.count, by: mostBlobs).map { start in
      try PackFile(blobs[start...].prefix(mostBlobs).map { ($0, zeros) }, key: key)
    }
  }

  /// Returns the SHA-256 of `bytes`, which restic uses as the name of a file with those contents.
  static func id(of bytes: [UInt8]) -> String { SHA256.hash(data: bytes).map { String(format: "%02x", $0) }.joined() }

  private static func littleEndian(_ number: UInt32) -> [UInt8] {
    withUnsafeBytes(of: number.littleEndian) { Array($0) }
  }

  private static func bytes(ofHex text: String) -> [UInt8] {
    let digits = text.compactMap(\.hexDigitValue)
    return stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] * 16 + digits[$0]) }
  }
}
