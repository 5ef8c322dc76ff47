package import ClusterModel
package import CommandKit
import WarrenAPI
package import WarrenProto

/// Prints log lines. A container's standard error goes to this process's standard error.
package struct LogPrinter: Sendable {
  let format: OutputFormat
  let timestamps: Bool
  /// Whether each line starts with the name of its task.
  let prefix: Bool
  /// The time after which lines are left out.
  let until: Timestamp?

  package init(format: OutputFormat, timestamps: Bool, prefix: Bool, until: Timestamp? = nil) {
    self.until = until
    self.format = format
    self.timestamps = timestamps
    self.prefix = prefix
  }

  package func print(_ request: Warren_V1_ServiceLogsRequest, _ options: ClientSettings) async throws {
    if request.follow { Terminal.endWithReader() }
    try await LogSubscription { entries in
      var output = LineBuffer()
      for entry in entries where until.map({ Timestamp(wire: entry.at) <= $0 }) ?? true {
        output.append(try line(entry), to: entry.stream == .stderr && format == .table ? .error : .output)
      }
      try output.show()
    } onNote: {
      Terminal.note("Note: \($0)")
    }.run(request, options.streamOptions) { try await options.withClient($0) }
  }

  /// Formats a log entry. Text output keeps the container's bytes unchanged, since they may not be valid UTF-8.
  func line(_ entry: Warren_V1_LogEntry) throws -> [UInt8] {
    guard format == .table else { return Array(try Output.renderItem(entry, text: "", format: format).utf8) }
    let task = prefix ? "\(entry.serviceName).\(entry.slot > 0 ? String(entry.slot) : entry.nodeID) | " : ""
    return entry.text(after: task, withTime: timestamps)
  }
}

extension Warren_V1_LogEntry {
  /// The line as it is printed, with its line feed.
  package func text(after prefix: String, withTime: Bool) -> [UInt8] {
    var text: [UInt8] = []
    text.reserveCapacity(prefix.utf8.count + line.count + 32)
    text += prefix.utf8
    if withTime { text += "\(at.rfc3339) ".utf8 }
    line.withUnsafeBytes { text += $0 }
    text.append(UInt8(ascii: "\n"))
    return text
  }
}
