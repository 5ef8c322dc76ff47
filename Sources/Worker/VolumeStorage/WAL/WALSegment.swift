import FileCopy
import Glibc

/// A position in PostgreSQL's log (an LSN), in bytes from its start.
package typealias WALPosition = UInt64

extension WALPosition {
  /// Parses PostgreSQL's notation, such as `16/B374D848`.
  package init?(lsn: some StringProtocol) {
    let halves = lsn.split(separator: "/").map { UInt32($0, radix: 16) }
    guard halves.count == 2, let high = halves[0], let low = halves[1] else { return nil }
    self = UInt64(high) << 32 | UInt64(low)
  }
}

/// One file of PostgreSQL's log. Only its name and size are read (`XLogFileName` in `xlog_internal.h`).
struct WALSegment: Sendable {
  /// Timeline, and the two halves of the segment's number: 8 hexadecimal digits each.
  let name: String
  /// Ends in `.partial` for the last segment of a timeline, or of a log that 0.8.0 has received.
  let fileName: String
  let start: WALPosition
  let size: UInt64

  /// Nil unless this can be a segment.
  init?(fileName: String, size: Int) {
    let name = fileName.hasSuffix(".partial") ? String(fileName.dropLast(".partial".count)) : fileName
    guard name.utf8.count == 24, name.utf8.allSatisfy("0123456789ABCDEF".utf8.contains),
      let high = UInt64(name.dropFirst(8).prefix(8), radix: 16), let low = UInt64(name.suffix(8), radix: 16),
      size.nonzeroBitCount == 1, (1 << 20...1 << 30).contains(size), low * UInt64(size) < 1 << 32
    else { return nil }
    self.name = name
    self.fileName = fileName
    self.size = UInt64(size)
    start = high << 32 + low * UInt64(size)
  }

  /// The regular files of a directory that are segments, oldest first. Blocks.
  static func all(in directory: Inode) throws -> [WALSegment] {
    try directory.names().compactMap { name in
      guard let stamp = try FileStamp(name, in: directory), stamp.type == S_IFREG else { return nil }
      return WALSegment(fileName: name.text, size: stamp.version.size)
    }.sorted { $0.fileName < $1.fileName }
  }

  /// The segments that follow each other without a gap, from the one with this name.
  static func run(from first: String, in segments: [WALSegment]) -> [WALSegment] {
    var run: [WALSegment] = []
    for segment in segments where segment.name > run.last?.name ?? "" && segment.name >= first {
      let follows = run.last.map {
        segment.start == $0.start &+ $0.size && segment.size == $0.size && segment.name.hasPrefix($0.name.prefix(8))
      }
      guard follows ?? (segment.name == first) else { break }
      run.append(segment)
    }
    return run
  }
}
