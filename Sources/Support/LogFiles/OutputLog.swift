import CLinux
package import ClusterModel

/// Lets the daemon itself write a log in the same format as the containers' logs.
package struct OutputLog {
  private var file: LogFile
  private var framings = [LogFraming(stream: .stdout), LogFraming(stream: .stderr)]

  package init(directory: String, limits: LogLimits) { file = LogFile(directory: directory, limits: limits) }

  package static var time: [UInt8] { Timestamp(nanosecondsSinceEpoch: clinux_realtime()).logText }

  package mutating func append(_ bytes: [UInt8], to stream: LogLine.Stream) {
    var records: [UInt8] = []
    framings[stream == .stdout ? 0 : 1].append(bytes[...], time: Self.time, to: &records)
    if !records.isEmpty { file.append(records) }
  }

  /// Appends whole lines with the given time instead of the current one.
  package mutating func append(_ lines: [[UInt8]], at time: Timestamp) {
    var records: [UInt8] = []
    for line in lines {
      LogRecord.write(line[...], time: time.logText, stream: .stdout, isComplete: true, to: &records)
    }
    if !records.isEmpty { file.append(records) }
  }

  package mutating func close() {
    var records: [UInt8] = []
    for index in framings.indices { framings[index].flush(isComplete: true, time: Self.time, to: &records) }
    if !records.isEmpty { file.append(records) }
    file.close()
  }
}
