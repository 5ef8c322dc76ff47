import Crypto
import FileCopy
import Foundation
import SystemPackage

/// Computes block digests. A digest is a truncated Poly1305 tag (RFC 8439) under a random key. If a collision hides a
/// changed block, the verification after the transfer still finds the block, because it uses a different key.
struct BlockDigester {
  private let key: SymmetricKey
  private let nonce: ChaChaPoly.Nonce

  init(key: Data) throws {
    self.key = SymmetricKey(data: key)
    nonce = try ChaChaPoly.Nonce(data: Data(count: 12))
  }

  func digest(of block: UnsafeRawBufferPointer) throws -> Data {
    try ChaChaPoly.seal(Data(), using: key, nonce: nonce, authenticating: block).tag.prefix(BlockTransfer.digestBytes)
  }
}

/// A regular file at either end of a `BlockTransfer`. All calls block.
struct BlockFile: Sendable {
  /// The number of bytes to read at a time, small enough to fit the processor's cache.
  private static let chunkBytes = 8 * BlockTransfer.blockBytes

  private let file: Inode

  /// Opens a file of `tree` without following links. `path` has the form of `ListedFile.path`.
  init(at path: Data, in tree: Inode, access: FileDescriptor.AccessMode) throws {
    var entries = TreeEntries(tree)
    guard let entry = try entries.entry(at: path), try FileStamp(entry).type == S_IFREG else {
      throw Errno.noSuchFileOrDirectory
    }
    file = try withExtendedLifetime(entry) { try Inode(open(entry.path, access.rawValue | O_CLOEXEC)) }
    _ = fcntl(file.descriptor, F_SETFL, Inode.noAccessTime)
  }

  /// Passes each block of a segment to `body`, with its offset and digest. The last block is padded with zeros.
  /// - Throws: `Errno.noData` if the file ends before the segment does.
  func forEachBlock(
    in segment: Range<Int>, key: Data, _ body: (Int, UnsafeRawBufferPointer, _ digest: Data) -> Void
  ) throws {
    let digester = try BlockDigester(key: key)
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunkBytes, alignment: 64)
    defer { buffer.deallocate() }
    for offset in stride(from: segment.lowerBound, to: segment.upperBound, by: Self.chunkBytes) {
      let count = min(Self.chunkBytes, segment.upperBound - offset)
      if count < Self.chunkBytes { buffer.initializeMemory(as: UInt8.self, repeating: 0) }
      let chunk = UnsafeMutableRawBufferPointer(rebasing: buffer.prefix(count))
      if try file.fill(chunk, from: offset) < count { throw Errno.noData }
      for start in stride(from: 0, to: count, by: BlockTransfer.blockBytes) {
        let block = UnsafeRawBufferPointer(rebasing: buffer[start..<start + BlockTransfer.blockBytes])
        body(offset + start, block, try digester.digest(of: block))
      }
    }
  }

  func resize(to size: Int) throws { try Errno.check(ftruncate(file.descriptor, size)) }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws {
    try FileDescriptor(rawValue: file.descriptor).writeAll(toAbsoluteOffset: Int64(offset), bytes)
  }

  func setModificationTime(_ time: timespec) throws { try Errno.check(futimens(file.descriptor, [time, time])) }
}
