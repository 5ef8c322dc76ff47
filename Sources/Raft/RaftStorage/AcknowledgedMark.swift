import Glibc

/// A small file beside the database that holds the index of the last acknowledged entry. If the log ends before that
/// index, entries were lost. SQLite itself cannot detect such a loss when its write-ahead log is damaged or missing.
///
/// The mark is overwritten in place after each transaction, without a sync. So it may be too low and miss a loss, but
/// it is never too high. The mark also identifies its database file, so it is invalid in a copy or a restored backup. A
/// single manager accepts a log without a valid mark; a manager with peers refuses it.
final class AcknowledgedMark: Sendable {
  private let file: Int32
  private let database: FileIdentity

  /// - Parameter database: the identity of the database file that the mark belongs to.
  init(path: String, of database: FileIdentity) throws {
    file = Glibc.open(path, O_CREAT | O_RDWR | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw FileSystem.failure("open", path) }
    self.database = database
  }

  deinit { Glibc.close(file) }

  /// The recorded index; nil if the mark is missing, torn, or belongs to another database file.
  var index: UInt64? {
    var bytes = [UInt8](repeating: 0, count: Self.count * 8)
    guard pread(file, &bytes, bytes.count, 0) >= 0 else { return nil }
    let numbers = bytes.withUnsafeBytes { buffer in
      (0..<Self.count).map { UInt64(littleEndian: buffer.loadUnaligned(fromByteOffset: $0 * 8, as: UInt64.self)) }
    }
    // Accept a mark in the old format, which identified the database only by its inode.
    if numbers[..<4] == Self.numbers(Self.firstMagic, database.inode, numbers[2])[...] { return numbers[2] }
    return numbers == Self.numbers(Self.magic, database.inode, database.birth, numbers[3]) ? numbers[3] : nil
  }

  /// Overwrites the mark without a sync. A failure can be ignored, because it only leaves an older mark.
  @discardableResult func record(_ index: UInt64) -> Bool {
    let numbers = Self.numbers(Self.magic, database.inode, database.birth, index).map(\.littleEndian)
    return numbers.withUnsafeBytes { pwrite(file, $0.baseAddress, $0.count, 0) == $0.count }
  }

  /// Writes and syncs a database's first mark, so that a mark exists after any later power loss.
  func establish(_ index: UInt64, in directory: String) throws {
    guard record(index), fdatasync(file) == 0 else { throw FileSystem.failure("write to", directory) }
    try FileSystem.sync(directory)
  }

  /// Lowers and syncs the mark before the log is truncated. Otherwise the higher mark could survive a power loss, and
  /// the shorter log would be refused as damaged.
  func lower(to index: UInt64) {
    guard let known = self.index, known > index else { return }
    record(index)
    fdatasync(file)
  }

  private static let count = 5
  /// "warrenm2" and "warrenm1" read as little-endian numbers.
  private static let magic: UInt64 = 0x326d_6e65_7272_6177
  private static let firstMagic: UInt64 = 0x316d_6e65_7272_6177

  /// Returns the 64-bit numbers that make up the file: the magic number, the content, and the content's checksum.
  private static func numbers(_ magic: UInt64, _ content: UInt64...) -> [UInt64] {
    [magic] + content + [UInt64(CRC32C.checksum(of: content))]
  }
}
