package import ClusterModel
import FoundationEssentials
package import WarrenProto

/// Log lines that are sent together. One gRPC message for each line would cost ten times as much as reading it.
package struct LogBatch {
  private var columns = Warren_V1_LogBatch()
  private var text: [UInt8] = []

  package init() {}

  package var isEmpty: Bool { columns.lengths.isEmpty }
  /// Whether the batch should be sent before it gets further lines.
  package var isFull: Bool { text.count >= 128 << 10 || columns.lengths.count >= 4096 }

  /// - Parameter task: nil for a notice, and for the lines that a worker sends.
  package mutating func append(_ line: LogLine, of task: LogOrigin? = nil) {
    let stream = Warren_V1_LogStream(line.stream)
    let taskID = task?.source.taskID ?? ""
    let known = columns.sources.lastIndex { $0.stream == stream && $0.taskID == taskID }
    if known == nil {
      var source = task?.source ?? Warren_V1_LogSource()
      source.stream = stream
      columns.sources.append(source)
    }
    columns.sourceIndexes.append(UInt32(known ?? columns.sources.count - 1))
    columns.unixNanoseconds.append(line.at.nanosecondsSinceEpoch)
    columns.lengths.append(UInt32(line.bytes.count))
    text += line.bytes
  }

  /// One message with all lines, or one for each line if the receiver is older.
  package func messages(acceptsBatches: Bool) throws(WarrenError) -> [Warren_V1_LogEntry] {
    if isEmpty { return [] }
    var message = Warren_V1_LogEntry()
    message.batch = columns
    message.batch.text = Data(text)
    return acceptsBatches ? [message] : try message.entries()
  }
}

/// The fields by which a log entry identifies its task.
package struct LogOrigin: Sendable {
  fileprivate var source = Warren_V1_LogSource()

  package init(_ task: ClusterTask) {
    source.taskID = task.id.rawValue
    source.serviceName = task.serviceName
    source.slot = UInt32(clamping: task.slot)
    source.nodeID = task.nodeID?.rawValue ?? ""
  }
}

extension Warren_V1_LogEntry {
  /// The entries of the batch that this message holds, or else this entry alone.
  package func entries() throws(WarrenError) -> [Warren_V1_LogEntry] {
    guard hasBatch else { return [self] }
    let batch = batch
    let count = batch.lengths.count
    guard batch.sourceIndexes.count == count, batch.unixNanoseconds.count == count,
      batch.sourceIndexes.allSatisfy({ $0 < batch.sources.count }),
      batch.lengths.reduce(0, { $0 + Int($1) }) == batch.text.count
    else {
      throw WarrenError(.internalError, "a batch of log lines is not valid; its columns do not match; ask for it again")
    }
    return batch.text.withUnsafeBytes { text in
      var start = 0
      return (0..<count).map { index in
        let source = batch.sources[Int(batch.sourceIndexes[index])]
        let end = start + Int(batch.lengths[index])
        defer { start = end }
        var entry = Warren_V1_LogEntry()
        entry.at = Timestamp(nanosecondsSinceEpoch: batch.unixNanoseconds[index]).wire
        entry.stream = source.stream
        entry.taskID = source.taskID
        entry.serviceName = source.serviceName
        entry.slot = source.slot
        entry.nodeID = source.nodeID
        entry.line = Data(UnsafeRawBufferPointer(rebasing: text[start..<end]))
        return entry
      }
    }
  }
}
