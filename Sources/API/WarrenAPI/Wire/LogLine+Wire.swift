package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension LogLine {
  package init(wire: Warren_V1_LogEntry) throws(WarrenError) {
    self.init(
      at: Timestamp(wire: wire.at), stream: try Stream(wire: wire.stream, default: .stdout, field: "LogEntry.stream"),
      bytes: Array(wire.line))
  }

  /// The line as a message, without the fields that identify its task.
  package var wire: Warren_V1_LogEntry {
    .with {
      $0.at = at.wire
      $0.stream = Warren_V1_LogStream(stream)
      $0.line = Data(bytes)
    }
  }
}
