import CLogWriter
import ClusterModel

/// One line of a log file. CLogWriter.h describes the format.
struct LogRecord: Hashable {
  var at: Timestamp
  var stream: LogLine.Stream
  var isComplete: Bool
  var bytes: [UInt8]

  /// - Parameter line: one line, without its line feed.
  /// - Returns: nil if the line is not a record, as when a power failure has truncated or zeroed it.
  init?(_ line: some RandomAccessCollection<UInt8>) {
    let line = Array(line)
    guard line.count >= LOG_HEADER_LENGTH, let at = Timestamp(logText: line[..<30]), line[30] == UInt8(ascii: " "),
      line[37] == UInt8(ascii: " "), line[39] == UInt8(ascii: " ")
    else { return nil }
    switch line[31..<37] {
    case ArraySlice("stdout".utf8): stream = .stdout
    case ArraySlice("stderr".utf8): stream = .stderr
    default: return nil
    }
    switch line[LOG_TAG_OFFSET] {
    case UInt8(ascii: "F"): isComplete = true
    case UInt8(ascii: "P"): isComplete = false
    default: return nil
    }
    self.at = at
    bytes = Array(line[LOG_HEADER_LENGTH...])
  }
}
