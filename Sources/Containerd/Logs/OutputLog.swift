import CLinux
import ClusterModel

/// Writes the log of a container whose output passes through the daemon, in the log driver's format.
struct OutputLog {
  private var file: LogFile
  private var framings = [LogFraming(stream: .stdout), LogFraming(stream: .stderr)]

  init(directory: String, limits: LogLimits) { file = LogFile(directory: directory, limits: limits) }

  static var time: [UInt8] { Timestamp(nanosecondsSinceEpoch: clinux_realtime()).logText }

  mutating func append(_ bytes: [UInt8], to stream: LogLine.Stream) {
    var records: [UInt8] = []
    framings[stream == .stdout ? 0 : 1].append(bytes[...], time: Self.time, to: &records)
    if !records.isEmpty { file.append(records) }
  }

  mutating func close() {
    var records: [UInt8] = []
    for index in framings.indices { framings[index].flush(isComplete: true, time: Self.time, to: &records) }
    if !records.isEmpty { file.append(records) }
    file.close()
  }
}
