import CommandKit
import Logging
import NodeDaemon
import WarrenAPI

/// Logs a line per event to standard error, as `2026-03-01T09:00:00.250Z info task.started task=3kq9` or as JSON.
struct DaemonLogHandler: LogHandler {
  var metadata: Logger.Metadata = [:]
  var logLevel: Logger.Level
  private let json: Bool
  private let isJournal = SystemdNotifier.logsToJournal

  init(level: Logger.Level, json: Bool) {
    logLevel = level
    self.json = json
  }

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    var fields = metadata.merging(event.metadata ?? [:]) { $1 }
    if let error = event.error { fields["error"] = "\(error)" }
    let pairs = fields.sorted { $0.key < $1.key }.map { ($0.key, "\($0.value)") }
    var now = TimeText.now()
    now.nanos -= now.nanos % 1_000_000
    let time = now.rfc3339
    let line = Self.line(time: time, level: event.level, message: "\(event.message)", fields: pairs, json: json)
    Terminal.write(
      isJournal ? Self.priority(of: event.level) + (json ? line : String(line.dropFirst(time.count + 1))) : line,
      to: .error)
  }

  /// Returns the prefix from which systemd's journal takes a line's priority; see sd-daemon(3).
  static func priority(of level: Logger.Level) -> String {
    switch level {
    case .critical: "<2>"
    case .error: "<3>"
    case .warning: "<4>"
    case .notice: "<5>"
    case .info: "<6>"
    case .debug, .trace: "<7>"
    }
  }

  static func line(time: String, level: Logger.Level, message: String, fields: [(String, String)], json: Bool) -> String
  {
    if json {
      let all = [("time", time), ("level", level.rawValue), ("event", message)] + fields
      return "{" + all.map { "\(quoted($0)):\(quoted($1))" }.joined(separator: ",") + "}\n"
    }
    let tail = fields.map { key, value in
      " \(key)="
        + (value.isEmpty
          || value.unicodeScalars.contains { SafeText.isUnsafe($0) || $0 == " " || $0 == "\"" || $0 == "=" }
          ? quoted(value) : value)
    }
    return "\(time) \(level.rawValue) \(message)\(tail.joined())\n"
  }

  /// Quotes the text as a JSON string.
  private static func quoted(_ text: String) -> String {
    var quoted = "\""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\"": quoted += "\\\""
      case "\\": quoted += "\\\\"
      case "\n": quoted += "\\n"
      case "\t": quoted += "\\t"
      default: quoted.unicodeScalars.append(scalar)
      }
    }
    return SafeText.escaped(quoted) + "\""
  }
}
