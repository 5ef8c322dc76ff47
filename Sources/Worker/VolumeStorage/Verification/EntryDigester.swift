import Crypto
import FileCopy
import Foundation
import SystemPackage

/// Computes the digest of an entry: its type, mode and owner, and its contents, link target or names. Calls block.
///
/// Contents go through Poly1305 (RFC 8439) with a random key. That detects differences as reliably as a cryptographic
/// hash, and is many times faster than SHA-256 on processors without SHA instructions.
final class EntryDigester {
  // The Glibc module lacks O_DIRECT.
  #if arch(arm64)
    static let direct: Int32 = 0o200_000
  #else
    static let direct: Int32 = 0o40_000
  #endif
  private static let chunkBytes = 256 << 10

  private let key: SymmetricKey
  private let readsDisk: Bool
  /// Whether to evict each file from the page cache. A later repair reads through the cache, and must see the disk.
  var dropsCache = false
  private let cancellation: ThreadCancellation
  /// The read buffer, aligned for direct reads.
  private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 4096)
  private let zeros = [UInt8](repeating: 0, count: chunkBytes)

  init(key: SymmetricKey, readsDisk: Bool, cancellation: ThreadCancellation) {
    self.key = key
    self.readsDisk = readsDisk
    self.cancellation = cancellation
  }

  deinit { buffer.deallocate() }

  /// A digester with the same key that reads through the page cache, and so sees what a service would read.
  var readingCache: EntryDigester { EntryDigester(key: key, readsDisk: false, cancellation: cancellation) }

  /// The entry's digest. It omits timestamps and extended attributes, because file systems store those differently.
  func digest(of entry: Inode) throws -> Data {
    try cancellation.check()
    let stamp = try FileStamp(entry)
    var hash = SHA256()
    hash.update(data: Data("\(stamp.mode) \(stamp.uid) \(stamp.gid) \(stamp.deviceNumber) ".utf8))
    switch stamp.type {
    case S_IFREG: try addContents(of: entry, size: stamp.version.size, to: &hash)
    case S_IFLNK: hash.update(data: try entry.linkTarget())
    case S_IFDIR:
      let names = try entry.names().filter { !StagedPath.isStaging($0) }
      for name in names.sorted(by: { $0.lexicographicallyPrecedes($1) }) { hash.update(data: name + [0]) }
    default: break
    }
    return Data(hash.finalize().prefix(16))
  }

  /// Hashes a file's contents, skipping all-zero chunks. So holes need not be read, and hash the same as written zeros.
  private func addContents(of entry: Inode, size: Int, to hash: inout SHA256) throws {
    let file = try open(entry)
    defer {
      if dropsCache { posix_fadvise(file.descriptor, 0, 0, POSIX_FADV_DONTNEED) }
      withExtendedLifetime(file) {}
    }
    hash.update(data: Data("\(size) ".utf8))
    var offset = 0
    while offset < size {
      try cancellation.check()
      let data = lseek(file.descriptor, offset, Inode.seekData)
      if data < 0, errno == ENXIO { return }
      offset = max(offset, data / Self.chunkBytes * Self.chunkBytes)
      let chunk = UnsafeRawBufferPointer(rebasing: buffer.prefix(try read(file, at: offset, before: size)))
      if !chunk.isEmpty, let start = chunk.baseAddress, memcmp(start, zeros, chunk.count) != 0 {
        let position = withUnsafeBytes(of: UInt64(offset).littleEndian) { Array($0) }
        let nonce = try ChaChaPoly.Nonce(data: position + [0, 0, 0, 0])
        hash.update(data: try ChaChaPoly.seal(Data(), using: key, nonce: nonce, authenticating: chunk).tag)
      }
      offset += Self.chunkBytes
    }
  }

  private func open(_ entry: Inode) throws -> Inode {
    defer { withExtendedLifetime(entry) {} }
    let file = try Inode(Glibc.open(entry.path, O_RDONLY | O_CLOEXEC))
    // Ignore failures: NFS refuses O_NOATIME for other users' files, and some file systems have no direct reads.
    _ = fcntl(file.descriptor, F_SETFL, Inode.noAccessTime)
    if readsDisk { _ = fcntl(file.descriptor, F_SETFL, fcntl(file.descriptor, F_GETFL) | Self.direct) }
    return file
  }

  /// - Returns: the number of bytes read into `buffer`.
  private func read(_ file: Inode, at offset: Int, before size: Int) throws -> Int {
    var done = 0
    while done < min(Self.chunkBytes, size - offset) {
      let rest = UnsafeMutableRawBufferPointer(rebasing: buffer.dropFirst(done))
      let got = try FileDescriptor(rawValue: file.descriptor).read(fromAbsoluteOffset: Int64(offset + done), into: rest)
      if got == 0 { break }
      done += got
    }
    return done
  }
}
