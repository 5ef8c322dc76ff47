package import ClusterModel

/// One line of a log file, in the format that Kubernetes' tools also read. For example: `2026-01-31T23:59:59.123456789Z
/// stdout F text`. The tag `P` in place of `F` means that the container's line continues in the next record.
package struct LogRecord: Hashable {
  static let headerLength = 40
  /// The offset of the `F` or `P` tag.
  static let tagOffset = 38

  var at: Timestamp
  package var stream: LogLine.Stream
  package var isComplete: Bool
  package var bytes: [UInt8]

  /// - Parameter line: one line, without its line feed.
  /// - Returns: nil if the line is not a record, as when a power failure has truncated or zeroed it.
  package init?(_ line: some RandomAccessCollection<UInt8>) {
    let line = Array(line)
    guard line.count >= Self.headerLength, let at = Timestamp(logText: line[..<30]), line[30] == UInt8(ascii: " "),
      line[37] == UInt8(ascii: " "), line[39] == UInt8(ascii: " ")
    else { return nil }
    switch line[31..<37] {
    case ArraySlice("stdout".utf8): stream = .stdout
    case ArraySlice("stderr".utf8): stream = .stderr
    default: return nil
    }
    switch line[Self.tagOffset] {
    case UInt8(ascii: "F"): isComplete = true
    case UInt8(ascii: "P"): isComplete = false
    default: return nil
    }
    self.at = at
    bytes = Array(line[Self.headerLength...])
  }

  /// Appends the record and its line feed.
  static func write(
    _ bytes: ArraySlice<UInt8>, time: [UInt8], stream: LogLine.Stream, isComplete: Bool, to output: inout [UInt8]
  ) {
    output += time
    output += stream == .stdout ? Self.stdoutMark : Self.stderrMark
    output.append(isComplete ? UInt8(ascii: "F") : UInt8(ascii: "P"))
    output.append(UInt8(ascii: " "))
    output += bytes
    output.append(UInt8(ascii: "\n"))
  }

  private static let stdoutMark = Array(" stdout ".utf8)
  private static let stderrMark = Array(" stderr ".utf8)
}
