import CLogWriter
package import ClusterModel
import Synchronization

/// Writes a log from within the daemon, with the same code as the log driver.
package final class OutputLog: Sendable {
  private struct State {
    var file: log_file
    var streams = [false, true].map { log_stream(is_stderr: $0, partial: log_buffer()) }
  }

  private let state: Mutex<State>

  package init(directory: String, limits: LogLimits) {
    state = Mutex(State(file: log_file_open(directory, Int64(limits.bytesPerFile), Int64(limits.files))))
  }

  deinit { close() }

  package func append(_ bytes: [UInt8], to stream: LogLine.Stream) {
    write { streams, records in
      log_stream_append(&streams[stream == .stdout ? 0 : 1], bytes, bytes.count, log_time_now(), &records)
    }
  }

  /// Appends whole lines with the given time instead of the current one.
  package func append(_ lines: [[UInt8]], at time: Timestamp) {
    let time = log_time_at(time.nanosecondsSinceEpoch)
    write { streams, records in
      for line in lines { log_stream_record(&streams[0], line, line.count, true, time, &records) }
    }
  }

  /// Ends any unterminated lines, and closes the file. Later output is ignored.
  package func close() {
    write { streams, records in
      for index in streams.indices { log_stream_flush(&streams[index], true, log_time_now(), &records) }
    }
    state.withLock { log_file_close(&$0.file) }
  }

  private func write(_ makeRecords: @Sendable (inout [log_stream], inout log_buffer) -> Void) {
    state.withLock { state in
      var records = log_buffer()
      makeRecords(&state.streams, &records)
      log_file_append(&state.file, records.bytes, records.count)
      log_buffer_free(&records)
    }
  }
}
