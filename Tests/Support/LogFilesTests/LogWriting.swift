import CLogWriter
import ClusterModel
import LogFiles

/// The writer's file without its framing, so that a test can append any bytes.
struct LogFile {
  private var file: log_file

  init(directory: String, limits: LogLimits) {
    file = log_file_open(directory, Int64(limits.bytesPerFile), Int64(limits.files))
  }

  mutating func append(_ records: [UInt8]) { log_file_append(&file, records, records.count) }
  mutating func close() { log_file_close(&file) }
}

/// Returns the records that the writer makes of one stream's output, including an unterminated last line.
func records(
  of chunks: [[UInt8]], at time: Timestamp = .epoch, stream: LogLine.Stream = .stdout, endsComplete: Bool = true
) -> [UInt8] {
  let time = log_time_at(time.nanosecondsSinceEpoch)
  var writer = log_stream(is_stderr: stream == .stderr, partial: log_buffer())
  var records = log_buffer()
  defer { log_buffer_free(&records) }
  for chunk in chunks { log_stream_append(&writer, chunk, chunk.count, time, &records) }
  log_stream_flush(&writer, endsComplete, time, &records)
  return Array(UnsafeBufferPointer(start: records.bytes, count: records.count))
}
