import Foundation

/// Maps each inode of a kept copy to the version of the original file from which it was copied.
///
/// The index only saves work: a file without a matching entry is compared by content. So an index file that is missing,
/// damaged or of an unknown format reads as empty. The index file holds the format number, then five 64-bit numbers for
/// each entry, in the machine's byte order.
struct CopyIndex: Sendable {
  /// The file's format. Format 1, of Warren 0.3.0, may list files that were read during a write, so it is ignored.
  private static let format: UInt64 = 2
  private static let entryWords = 5

  var versions: [UInt64: FileStamp.Version] = [:]

  init() {}

  init(file: String) {
    guard let bytes = FileManager.default.contents(atPath: file), bytes.count % (Self.entryWords * 8) == 8 else {
      return
    }
    bytes.withUnsafeBytes { bytes in
      func word(_ index: Int) -> UInt64 { bytes.loadUnaligned(fromByteOffset: index * 8, as: UInt64.self) }
      guard word(0) == Self.format else { return }
      for start in stride(from: 1, to: bytes.count / 8, by: Self.entryWords) {
        versions[word(start)] = FileStamp.Version(
          identity: .init(device: word(start + 1), inode: word(start + 2)),
          size: Int(truncatingIfNeeded: word(start + 3)), changed: Int(truncatingIfNeeded: word(start + 4)))
      }
    }
  }

  /// The path of a copy's index file. `path` is the copy's `data` entry, and the index is beside it.
  static func file(ofCopyAt path: String) -> String { "\(path.dropLast(MirrorPass.topName.count))index" }

  func write(to file: String) throws {
    var words = [Self.format]
    for (inode, version) in versions where version != .unknown {
      words += [inode, version.identity.device, version.identity.inode]
      words += [UInt64(truncatingIfNeeded: version.size), UInt64(truncatingIfNeeded: version.changed)]
    }
    try replaceFile(file, with: words.withUnsafeBytes { Data($0) })
  }
}
