import ClusterModel
import Glibc

/// Finds a time in a container's log files without reading all of them.
///
/// It reads one record in every 128 KiB. A binary search would read fewer, but would skip lines after the clock has
/// been set back, as it is when a machine without a battery boots.
enum LogSeek {
  private static let step = 128 << 10
  private static let timeLength = 30

  /// Returns the start of a record that lies a little before the first one of this time or later.
  static func position(directory: String, before time: Timestamp) -> LogTail.Position? {
    var earlier: [LogTail.Position] = []
    for file in LogTail.files(directory) {
      guard let descriptor = LogTail.open(directory, inode: file.inode) else { continue }
      defer { close(descriptor) }
      for offset in stride(from: 0, to: Int(lseek(descriptor, 0, SEEK_END)), by: step) {
        guard let record = firstRecord(in: descriptor, from: offset) else { continue }
        if record.at >= time { return earlier.first }
        // Keep two, so that a long line is read from its first record.
        earlier = earlier.suffix(1) + [LogTail.Position(inode: file.inode, offset: record.offset)]
      }
    }
    return earlier.first
  }

  /// Returns the start of the first record of this time or later; nil if there is none.
  static func position(directory: String, at time: Timestamp) -> LogTail.Position? {
    let start = position(directory: directory, before: time)
    for file in LogTail.files(directory).drop(while: { start != nil && $0.inode != start?.inode }) {
      guard let descriptor = LogTail.open(directory, inode: file.inode) else { continue }
      defer { close(descriptor) }
      var offset = file.inode == start?.inode ? start?.offset ?? 0 : 0
      while case let chunk = read(descriptor, step, at: offset), !chunk.isEmpty {
        let end = chunk.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? chunk.count
        let found = chunk[..<end].split(separator: UInt8(ascii: "\n")).first { record in
          Timestamp(logText: record.prefix(timeLength)).map { $0 >= time } ?? false
        }
        if let found { return LogTail.Position(inode: file.inode, offset: offset + found.startIndex) }
        offset += end
      }
    }
    return nil
  }

  private static func firstRecord(in descriptor: Int32, from offset: Int) -> (offset: Int, at: Timestamp)? {
    for length in [1 << 10, 32 << 10] {
      let bytes = read(descriptor, length, at: offset)
      guard let start = offset == 0 ? 0 : bytes.firstIndex(of: UInt8(ascii: "\n")).map({ $0 + 1 }),
        let time = Timestamp(logText: bytes[start...].prefix(timeLength))
      else { continue }
      return (offset + start, time)
    }
    return nil
  }

  private static func read(_ descriptor: Int32, _ length: Int, at offset: Int) -> [UInt8] {
    Array(unsafeUninitializedCapacity: length) { buffer, count in
      count = max(pread(descriptor, buffer.baseAddress, length, off_t(offset)), 0)
    }
  }
}
