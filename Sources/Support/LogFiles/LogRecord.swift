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
  init?(_ line: ArraySlice<UInt8>) {
    let start = line.startIndex
    guard line.count >= LOG_HEADER_LENGTH, let at = Timestamp(logText: line[..<(start + 30)]),
      line[start + 39] == UInt8(ascii: " ")
    else { return nil }
    let name = line[(start + 30)..<(start + LOG_TAG_OFFSET)]
    let isOutput = name.elementsEqual(" stdout ".utf8)
    guard isOutput || name.elementsEqual(" stderr ".utf8) else { return nil }
    switch line[start + LOG_TAG_OFFSET] {
    case UInt8(ascii: "F"): isComplete = true
    case UInt8(ascii: "P"): isComplete = false
    default: return nil
    }
    self.at = at
    stream = isOutput ? .stdout : .stderr
    bytes = Array(line[(start + LOG_HEADER_LENGTH)...])
  }
}
