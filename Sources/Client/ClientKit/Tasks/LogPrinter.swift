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
    try await LogSubscription {
      if let until, Timestamp(wire: $0.at) > until { return }
      try Terminal.show(bytes: line($0), to: $0.stream == .stderr && format == .table ? .error : .output)
    } onNote: {
      Terminal.note("Note: \($0)")
    }.run(request, options.streamOptions) { try await options.withClient($0) }
  }

  /// Formats a log entry. Text output keeps the container's bytes unchanged, since they may not be valid UTF-8.
  func line(_ entry: Warren_V1_LogEntry) throws -> [UInt8] {
    guard format == .table else { return Array(try Output.renderItem(entry, text: "", format: format).utf8) }
    let task = entry.slot > 0 ? "\(entry.serviceName).\(entry.slot)" : "\(entry.serviceName).\(entry.nodeID)"
    let start = (prefix ? "\(task) | " : "") + (timestamps ? "\(entry.at.rfc3339) " : "")
    return Array(start.utf8) + Array(entry.line) + [UInt8(ascii: "\n")]
  }
}
