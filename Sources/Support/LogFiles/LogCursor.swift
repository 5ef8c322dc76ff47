import CLinux
import CLogWriter
import ClusterModel
import Glibc

/// One reader's position in a container's log files.
actor LogCursor {
  private static let chunk = 64 << 10
  /// The size limit for a line that is joined from several records. A longer line is returned in parts.
  private static let mostJoinedBytes = 1 << 20
  /// A rotation has deleted a file that the reader may have needed.
  private static let gapNotice = LogLine(
    at: .epoch, stream: .stderr,
    bytes: Array("lines may be missing, because a log was rotated faster than it was read; raise max-size".utf8))

  private let directory: String
  private let query: LogQuery
  private let notesGaps: Bool
  private let finished: @Sendable () async -> Bool

  private var started = false
  private var ending = false
  private var isPastUntil = false
  private var descriptor: Int32 = -1
  private var inode: UInt64 = 0
  /// The bytes that were read but do not yet form a whole record.
  private var unparsed: [UInt8] = []
  private var partial: [LogLine.Stream: LogLine] = [:]
  /// The time of the last record that was read.
  private var newest = Timestamp.epoch
  private var parsed: [LogLine] = []
  /// The rest of the batch from which `next` takes its lines.
  private var lines: ArraySlice<LogLine> = []
  private var backoff = ExponentialBackoff(.milliseconds(20)...(.milliseconds(250)))

  init(directory: String, query: LogQuery, notesGaps: Bool, finished: @escaping @Sendable () async -> Bool) {
    self.notesGaps = notesGaps
    self.directory = directory
    self.query = query
    self.finished = finished
  }

  deinit {
    if descriptor >= 0 { close(descriptor) }
  }

  func next() async throws -> LogLine? {
    if lines.isEmpty { lines = ArraySlice(try await nextBatch() ?? []) }
    return lines.popFirst()
  }

  /// The lines of the next chunk that has any; nil at the end of the log.
  func nextBatch() async throws -> [LogLine]? {
    guard !isPastUntil, let batch = try await readLines() else { return nil }
    guard let until = query.until, let end = batch.firstIndex(where: { $0.at >= until }) else { return batch }
    isPastUntil = true
    return end == 0 ? nil : Array(batch[..<end])
  }

  private func readLines() async throws -> [LogLine]? {
    if !started {
      started = true
      start()
    }
    while parsed.isEmpty {
      if readChunk() || openNext() {
        backoff.reset()
      } else if !query.follow || ending {
        return takePartial().map { [$0] }
      } else if await finished() {
        // Make one more pass, to read what the container wrote just before it finished.
        ending = true
      } else {
        try await Task.sleep(for: backoff.next())
      }
    }
    return exchange(&parsed, with: [])
  }

  /// Seeks to the last `query.tail` lines, or else near `query.since`. Without either, `openNext` starts at the oldest
  /// file.
  private func start() {
    let found =
      if let lines = query.tail {
        LogTail.position(
          directory: directory, lines: lines,
          before: query.until.flatMap { LogSeek.position(directory: directory, at: $0) })
      } else {
        query.since.flatMap { LogSeek.position(directory: directory, before: $0) }
      }
    guard let position = found else { return }
    if open(position.inode) { lseek(descriptor, off_t(position.offset), SEEK_SET) }
  }

  private func open(_ file: UInt64) -> Bool {
    guard let opened = LogTail.open(directory, inode: file) else { return false }
    if descriptor >= 0 { close(descriptor) }
    descriptor = opened
    inode = file
    unparsed = []
    return true
  }

  /// - Returns: whether there was something to read.
  private func readChunk() -> Bool {
    guard descriptor >= 0 else { return false }
    let chunk = [UInt8](unsafeUninitializedCapacity: Self.chunk) { buffer, count in
      count = max(0, read(descriptor, buffer.baseAddress, Self.chunk))
    }
    if chunk.isEmpty { return false }
    var rest = (unparsed + chunk)[...]
    while let end = Self.endOfRecord(in: rest) {
      if let line = LogRecord(rest[..<end]).flatMap(join) { parsed.append(line) }
      rest = rest[(end + 1)...]
    }
    unparsed = Array(rest)
    return true
  }

  /// The index of the first line feed. memchr(3) is many times faster than `firstIndex`.
  private static func endOfRecord(in bytes: ArraySlice<UInt8>) -> Int? {
    bytes.withUnsafeBytes { buffer in
      guard let start = buffer.baseAddress, let found = memchr(start, 0x0A, buffer.count) else { return nil }
      return bytes.startIndex + start.distance(to: found)
    }
  }

  /// Moves on to the next file if the current one has been rotated. Returns whether there may be more to read.
  private func openNext() -> Bool {
    let files = LogTail.files(directory)
    guard let newest = files.last else { return false }
    if descriptor >= 0, newest.inode == inode { return false }
    // The file may have grown between the last read and its rotation.
    if readChunk() { return true }
    let current = files.firstIndex { descriptor >= 0 && $0.inode == inode }
    // A reader that starts at the oldest file misses something only if it asked for the lines since a time.
    let startsLate = notesGaps && query.since != nil && access("\(directory)/\(LOG_DROPPED_MARK)", F_OK) == 0
    let hasGap = descriptor >= 0 ? current == nil : startsLate
    let next = files[(current.map { $0 + 1 } ?? 0)...]
    let opened = next.firstIndex { open($0.inode) }
    if notesGaps || query.follow, hasGap || opened != next.startIndex { parsed = [Self.gapNotice] }
    return opened != nil
  }

  private func join(_ record: LogRecord) -> LogLine? {
    // A line gets the time of its last record, so that a reader that resumes from this time sees no line twice.
    var line = LogLine(at: record.at, stream: record.stream, bytes: record.bytes)
    if !partial.isEmpty, let start = partial.removeValue(forKey: record.stream) {
      line.bytes = start.bytes + line.bytes
    }
    newest = record.at
    guard record.isComplete || line.bytes.count >= Self.mostJoinedBytes else {
      partial[record.stream] = line
      return nil
    }
    return isWanted(line) ? line : nil
  }

  private func takePartial() -> LogLine? {
    guard var line = partial.values.filter(isWanted).min(by: { $0.at < $1.at }) else { return nil }
    partial[line.stream] = nil
    line.at = newest
    return line
  }

  private func isWanted(_ line: LogLine) -> Bool { query.since.map { line.at >= $0 } ?? true }
}
