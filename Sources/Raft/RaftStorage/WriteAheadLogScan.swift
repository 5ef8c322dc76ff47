import ClusterModel

/// Detects corruption in the write-ahead log that SQLite would mistake for the end of the log. SQLite reads up to the
/// first frame with a bad checksum, and silently drops the rest. That is correct after a crash, which can tear only the
/// last transaction because every commit is synced. But if two or more commits lie at or after the bad frame,
/// acknowledged data was damaged.
///
/// Format: https://www.sqlite.org/fileformat2.html#the_write_ahead_log
struct WriteAheadLogScan {
  private static let headerSize = 32
  private static let frameHeaderSize = 24

  static func verify(_ location: LogLocation) throws {
    guard FileSystem.exists(location.writeAheadLog) else { return }
    let bytes = try FileSystem.read(location.writeAheadLog)
    if isDamaged(bytes) { throw location.damage("\(location.writeAheadLog) has bad bytes before its end.") }
  }

  static func isDamaged(_ bytes: [UInt8]) -> Bool {
    guard bytes.count > headerSize else { return false }
    return bytes.withUnsafeBytes { buffer in
      func number(_ offset: Int) -> UInt32 {
        UInt32(bigEndian: buffer.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
      }
      let pageSize = Int(number(8))
      guard number(0) & 0xffff_fffe == 0x377f_0682, (512...65536).contains(pageSize), pageSize.nonzeroBitCount == 1
      else { return true }
      let bigEndian = number(0) & 1 == 1
      var sum = Sum(bigEndian: bigEndian)
      sum.add(buffer, 0..<24)
      guard sum.matches(number(24), number(28)) else { return true }
      let salt = (number(16), number(20))
      var commitsAfterBad = 0
      var bad = false
      var offset = headerSize
      while offset + frameHeaderSize + pageSize <= buffer.count {
        defer { offset += frameHeaderSize + pageSize }
        let isOurs = number(offset + 8) == salt.0 && number(offset + 12) == salt.1
        if !bad {
          sum.add(buffer, offset..<offset + 8)
          sum.add(buffer, offset + frameHeaderSize..<offset + frameHeaderSize + pageSize)
          bad = !isOurs || !sum.matches(number(offset + 16), number(offset + 20))
        }
        // Count the commit frames: only they have a nonzero database size field. Skip frames with a different salt,
        // which are left over from an earlier use of the file.
        if bad, isOurs, number(offset + 4) != 0 { commitsAfterBad += 1 }
      }
      return commitsAfterBad > 1
    }
  }

  private struct Sum {
    let bigEndian: Bool
    var first: UInt32 = 0
    var second: UInt32 = 0

    mutating func add(_ buffer: UnsafeRawBufferPointer, _ range: Range<Int>) {
      for offset in stride(from: range.lowerBound, to: range.upperBound, by: 8) {
        let a = buffer.loadUnaligned(fromByteOffset: offset, as: UInt32.self)
        let b = buffer.loadUnaligned(fromByteOffset: offset + 4, as: UInt32.self)
        first = first &+ (bigEndian ? UInt32(bigEndian: a) : UInt32(littleEndian: a)) &+ second
        second = second &+ (bigEndian ? UInt32(bigEndian: b) : UInt32(littleEndian: b)) &+ first
      }
    }

    func matches(_ first: UInt32, _ second: UInt32) -> Bool { self.first == first && self.second == second }
  }
}
