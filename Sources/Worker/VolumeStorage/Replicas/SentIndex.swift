import Foundation

/// The primary's record of the files that the receiver has, as fingerprints of a `TreeScan`.
///
/// The index only saves work: without it every file is compared by content. So an index file that is missing, damaged
/// or of an unknown format reads as empty. The index file holds 64-bit numbers in the machine's byte order: the format,
/// two tokens, then the fingerprints.
package struct SentIndex: Equatable, Sendable {
  /// The file's format. Format 1, of Warren 0.3.0, may list files that arrived damaged, so it is ignored.
  private static let format: UInt64 = 2

  /// The index is valid if the receiver reports either of these two tokens. They differ only while a transfer is
  /// unacknowledged.
  let tokens: [UInt64]
  let fingerprints: Set<UInt64>

  package init(_ fingerprints: Set<UInt64>, token: UInt64, or other: UInt64? = nil) {
    self.fingerprints = fingerprints
    tokens = [token, other ?? token]
  }

  init?(file: String) {
    guard let bytes = FileManager.default.contents(atPath: file), bytes.count >= 24, bytes.count % 8 == 0 else {
      return nil
    }
    let words = bytes.withUnsafeBytes { bytes in
      stride(from: 0, to: bytes.count, by: 8).map { bytes.loadUnaligned(fromByteOffset: $0, as: UInt64.self) }
    }
    guard words[0] == Self.format else { return nil }
    self.init(Set(words.dropFirst(3)), token: words[1], or: words[2])
  }

  func write(to file: String) throws {
    try replaceFile(file, with: ([Self.format] + tokens + fingerprints).withUnsafeBytes { Data($0) })
  }
}
