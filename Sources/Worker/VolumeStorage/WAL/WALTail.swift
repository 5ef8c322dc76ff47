import Crypto
import FileCopy
import Foundation
import SystemPackage

/// The end of a data directory's log. PostgreSQL does not notice when it follows a server whose data was replaced, and
/// then overwrites its own log. So each stream begins with a comparison of these bytes.
package struct WALTail: Codable, Equatable, Sendable {
  /// How a primary's log relates to the tail of a standby's.
  package enum History: Codable, Sendable {
    /// Both logs end there.
    case same
    case continues
    /// The primary has removed that part of its log.
    case gone
    /// The standby has log that the primary lacks.
    case differs

    package var isShared: Bool { self == .same || self == .continues }
  }

  fileprivate static let comparedBytes = 1 << 20

  var segment: String
  /// The offset in the segment after its last byte that is not zero.
  var length: Int
  var end: WALPosition
  var digest: Data
}

extension PostgresData {
  /// Nil without a log.
  package func tail() throws -> WALTail? {
    let log = try directory.directory(at: ["pg_wal"])
    for segment in try WALSegment.all(in: log).reversed() where segment.fileName == segment.name {
      guard let file = try log.entry(named: segment.name)?.reopened() else { continue }
      let length = try segment.length(of: file)
      guard length > 0 else { continue }
      let digest = try Self.digest(of: file, before: length)
      return WALTail(segment: segment.name, length: length, end: segment.start + UInt64(length), digest: digest)
    }
    return nil
  }

  package func history(of standby: WALTail) throws -> WALTail.History {
    let log = try directory.directory(at: ["pg_wal"])
    let own = try tail()
    if own == standby { return .same }
    // A promotion renames the last segment of the old timeline.
    guard let segment = try WALSegment.all(in: log).first(where: { $0.name == standby.segment }),
      (1...Int(segment.size)).contains(standby.length), let file = try log.entry(named: segment.fileName)
    else { return own?.end ?? 0 > standby.end ? .gone : .differs }
    return try Self.digest(of: file, before: standby.length) == standby.digest ? .continues : .differs
  }

  /// Removes the old contents of recycled segments, behind the log's end. A standby server writes no padding, so they
  /// would later seem to belong to its log.
  func clearBehindTail() throws {
    guard let tail = try tail() else { return }
    let log = try directory.directory(at: ["pg_wal"])
    for segment in try WALSegment.all(in: log) where segment.name >= tail.segment {
      guard segment.name == tail.segment else {
        try Errno.check(unlinkat(log.descriptor, segment.fileName, 0))
        continue
      }
      guard let file = try log.entry(named: segment.fileName)?.reopened(O_WRONLY) else { continue }
      let zeros = [UInt8](repeating: 0, count: WALTail.comparedBytes)
      try withExtendedLifetime(file) {
        for offset in stride(from: tail.length, to: Int(segment.size), by: zeros.count) {
          try FileDescriptor(rawValue: file.descriptor)
            .writeAll(toAbsoluteOffset: Int64(offset), zeros.prefix(Int(segment.size) - offset))
        }
      }
    }
  }

  /// The size of the segments that a starting server may have to replay.
  package func logBytes() throws -> Int {
    try WALSegment.all(in: try directory.directory(at: ["pg_wal"])).map { Int($0.size) }.reduce(0, +)
  }

  private static func digest(of file: Inode, before length: Int) throws -> Data {
    Data(SHA256.hash(data: try file.bytes(max(length - WALTail.comparedBytes, 0)..<length)))
  }
}

extension WALSegment {
  /// How much of the file is log. Each page begins with its own position (`XLogPageHeaderData`), by which a page of a
  /// recycled segment is known.
  fileprivate func length(of file: Inode) throws -> Int {
    func field<Value: FixedWidthInteger & BitwiseCopyable>(at offset: Int) throws -> Value {
      var value = Value.zero
      _ = try withUnsafeMutableBytes(of: &value) { try file.fill($0, from: offset) }
      return value
    }
    let pageBytes = Int(try field(at: 36) as UInt32)
    guard (1024...65536).contains(pageBytes) else { return 0 }
    var end = 0
    while end < size, try field(at: end + 8) == start + UInt64(end) { end += pageBytes }
    if end == 0 { return 0 }
    let last = try file.bytes(end - pageBytes..<end)
    return end - pageBytes + (last.lastIndex { $0 != 0 } ?? 0) + 1
  }
}
