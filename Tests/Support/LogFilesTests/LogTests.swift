import CLogWriter
import ClusterModel
import Foundation
import Testing

@testable import LogFiles

@Suite("Container logs") struct LogTests {
  private let directory = "/tmp/warren-logs-\(UInt64.random(in: .min ... .max))"

  private func withDirectory(_ body: () async throws -> Void) async throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    try await body()
  }

  private func limits(bytes: Int, files: Int = 2) -> LogLimits {
    var limits = LogLimits()
    limits.bytesPerFile = bytes
    limits.files = files
    return limits
  }

  private func record(_ text: String, second: Int64 = 0, stream: LogLine.Stream = .stdout, isComplete: Bool = true)
    -> [UInt8]
  {
    records(of: [Array(text.utf8)], at: Timestamp(seconds: second), stream: stream, endsComplete: isComplete)
  }

  @Test func aRangeOfALargeLogHasExactlyItsLinesAcrossRotations() async throws {
    try await withDirectory {
      var file = LogFile(directory: directory, limits: limits(bytes: 500_000, files: 9))
      let padding = String(repeating: " ", count: 900)
      for second in 1...2000 { file.append(record("\(second)\(padding)", second: Int64(second))) }
      file.close()
      func numbers(tail: Int? = nil, since: Int64? = nil, until: Int64? = nil) async throws -> [Int64] {
        let times = [since, until].map { $0.map { Timestamp(seconds: $0) } }
        return try await read(LogQuery(tail: tail, since: times[0], until: times[1]))
          .compactMap { Int64($0.prefix { $0 != " " }) }
      }
      for start: Int64 in [3, 140, 531, 532, 533, 1064, 1998] {
        #expect(try await numbers(since: start, until: start + 3) == [start, start + 1, start + 2])
        #expect(try await numbers(tail: 2, until: start) == [start - 2, start - 1])
      }
      #expect(try await numbers(tail: 2, until: 1).isEmpty)
      let last = try await numbers(tail: 1, until: 5000)
      #expect(last == [2000])
      #expect(try await numbers(since: 5000).isEmpty)
    }
  }

  @Test func linesFromBeforeTheClockWasSetBackAreStillFound() async throws {
    try await withDirectory {
      var file = LogFile(directory: directory, limits: limits(bytes: 9_000_000))
      let padding = String(repeating: " ", count: 900)
      for second in Array(1000..<1600) + Array(0..<1200) { file.append(record(padding, second: Int64(second))) }
      file.close()
      let lines = try await read(LogQuery(since: Timestamp(seconds: 1300)))
      #expect(lines.count == 300)
    }
  }

  private func read(_ query: LogQuery = LogQuery()) async throws -> [String] {
    var result: [String] = []
    for try await line in LogReader(directory: directory).lines(query) {
      result.append(String(decoding: line.bytes, as: UTF8.self))
    }
    return result
  }

  @Test(arguments: [0, 1, 951_782_399, 1_767_225_599, 1_782_345_678, 4_107_542_400] as [Int64])
  func logTimestampsKeepEveryNanosecond(seconds: Int64) {
    let time = Timestamp(seconds: seconds, nanoseconds: 123_456_789)
    let text = records(of: [Array("line".utf8)], at: time).prefix(LOG_TIME_LENGTH)
    #expect(Timestamp(logText: text[...]) == time)
    let formatter = DateFormatter()
    formatter.locale = Locale(identifier: "en_US_POSIX")
    formatter.timeZone = TimeZone(identifier: "UTC")
    formatter.dateFormat = "yyyy-MM-dd'T'HH:mm:ss"
    #expect(
      String(decoding: text, as: UTF8.self) == formatter.string(from: Date(timeIntervalSince1970: Double(seconds)))
        + ".123456789Z")
  }

  @Test func logRecordsDoNotDependOnHowTheOutputIsChunked() {
    let text = Array("one\n\ntwo and a half\nrest".utf8)
    let whole = records(of: [text], stream: .stderr)
    #expect(whole == records(of: text.map { [$0] }, stream: .stderr))
    let parsed = whole.split(separator: UInt8(ascii: "\n")).compactMap { LogRecord($0) }
    #expect(parsed.map { String(decoding: $0.bytes, as: UTF8.self) } == ["one", "", "two and a half", "rest"])
    #expect(parsed.allSatisfy { $0.stream == .stderr && $0.isComplete })
  }

  @Test func anOverlongLogLineIsSplitIntoRecordsAndRejoined() async throws {
    try await withDirectory { () async throws in
      let long = [UInt8](repeating: UInt8(ascii: "x"), count: LOG_MOST_LINE_BYTES * 2 + 5)
      let output = records(of: [long + [UInt8(ascii: "\n")]])
      #expect(output.split(separator: UInt8(ascii: "\n")).count == 3)
      var file = LogFile(directory: directory, limits: LogLimits())
      file.append(record("before"))
      file.append(output)
      file.append(record("after"))
      file.close()
      #expect(try await read().map(\.utf8.count) == [6, long.count, 5])
      #expect(try await read(LogQuery(tail: 2)).map(\.utf8.count) == [long.count, 5])
    }
  }

  @Test func anOutputLogKeepsItsStreamsApartAndEndsTheirLinesWhenClosed() async throws {
    try await withDirectory { () async throws in
      let log = OutputLog(directory: directory, limits: LogLimits())
      log.append(Array("one ".utf8), to: .stdout)
      log.append(Array("error\n".utf8), to: .stderr)
      log.append(Array("line\nrest".utf8), to: .stdout)
      log.close()
      log.append(Array("too late\n".utf8), to: .stdout)
      #expect(try await read() == ["error", "one line", "rest"])
    }
  }

  @Test func logRotationKeepsTheNewestLinesWithinTheLimit() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: limits(bytes: 1000))
      for number in 0..<200 { file.append(record("line \(number)")) }
      file.close()
      let lines = try await read()
      #expect(lines.last == "line 199")
      #expect(lines.count > 20 && lines.count < 45)
      #expect(lines == (200 - lines.count..<200).map { "line \($0)" })
      let sizes = try ["container.log", "container.log.1"].map {
        try FileManager.default.attributesOfItem(atPath: directory + "/" + $0)[.size] as? Int ?? 0
      }
      #expect(sizes.allSatisfy { $0 <= 1000 })
      #expect(!FileManager.default.fileExists(atPath: directory + "/container.log.2"))
      #expect(try await read(LogQuery(tail: 30)) == (170..<200).map { "line \($0)" })
      #expect(try await read(LogQuery(tail: 3)) == ["line 197", "line 198", "line 199"])
      #expect(try await read(LogQuery(tail: 0)) == [])
      #expect(try await read(LogQuery(tail: 1000)).count == lines.count)
    }
  }

  @Test func aLogQueryWithSinceOmitsOlderLines() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: LogLimits())
      for second in 1...5 { file.append(record("at \(second)", second: Int64(second))) }
      file.close()
      #expect(try await read(LogQuery(since: Timestamp(seconds: 4))) == ["at 4", "at 5"])
    }
  }

  @Test func logRecordsThatAPowerFailureDamagedAreSkipped() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: LogLimits())
      file.append(record("whole"))
      file.append(Array(record("torn").prefix(35)))
      file.close()
      var next = LogFile(directory: directory, limits: LogLimits())
      next.append([UInt8](repeating: 0, count: 50) + [UInt8(ascii: "\n")])
      next.append(record("after"))
      next.close()
      #expect(try await read() == ["whole", "after"])
      #expect(try await read(LogQuery(tail: 1)) == ["after"])
    }
  }

  @Test(arguments: 0...3) func aReaderSeesEveryLogFileDuringRotation(unusedIndex: Int) async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: limits(bytes: 1, files: 10))
      for line in ["a", "b", "c", "d"] { file.append(record(line)) }
      file.close()
      for index in (unusedIndex...3).reversed() {
        #expect(rename(LogTail.path(directory, index), LogTail.path(directory, index + 1)) == 0)
      }
      #expect(try await read() == ["a", "b", "c", "d"])
      #expect(try await read(LogQuery(tail: 3)) == ["b", "c", "d"])
    }
  }

  @Test func aLogFileThatIsRotatedAfterListingIsOpenedUnderItsNewName() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: limits(bytes: 1, files: 2))
      defer { file.close() }
      file.append(record("first"))
      let listed = try #require(LogTail.files(directory).first)
      file.append(record("the second"))
      let descriptor = try #require(LogTail.open(directory, inode: listed.inode))
      defer { close(descriptor) }
      #expect(Int(lseek(descriptor, 0, SEEK_END)) == record("first").count)
      file.append(record("third"))
      #expect(LogTail.open(directory, inode: listed.inode) == nil)
    }
  }

  @Test func followingALogContinuesAcrossRotations() async throws {
    try await withDirectory { () async throws in
      let directory = directory
      let reader = Task {
        var result: [String] = []
        for try await line in LogReader(directory: directory).lines(LogQuery(follow: true)) {
          result.append(String(decoding: line.bytes, as: UTF8.self))
          if result.last == "end" { break }
        }
        return result
      }
      var file = LogFile(directory: directory, limits: limits(bytes: 400, files: 50))
      for number in 0..<100 {
        file.append(record("line \(number)"))
        if number % 10 == 0 { await Task.yield() }
      }
      file.append(record("end"))
      file.close()
      #expect(try await reader.value == (0..<100).map { "line \($0)" } + ["end"])
    }
  }

  @Test func aReaderIsToldIfTheLogNoLongerReachesBackToItsStart() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: limits(bytes: 1, files: 2))
      defer { file.close() }
      func starts(since: Timestamp?) async throws -> [String] {
        try await LogReader(directory: directory, notesGaps: true).lines(LogQuery(since: since))
          .reduce(into: []) { $0.append(String(decoding: $1.bytes.prefix(5), as: UTF8.self)) }
      }
      for line in ["a", "b"] { file.append(record(line)) }
      #expect(try await starts(since: .epoch) == ["a", "b"])
      file.append(record("c"))
      #expect(try await starts(since: .epoch) == ["lines", "b", "c"])
      #expect(try await starts(since: nil) == ["b", "c"])
    }
  }

  @Test func aFollowerThatRotationHasOvertakenIsToldOfTheGap() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: limits(bytes: 1, files: 2))
      defer { file.close() }
      file.append(record("a"))
      var lines = LogReader(directory: directory).lines(LogQuery(follow: true)).makeAsyncIterator()
      #expect(try await lines.next()?.bytes == Array("a".utf8))
      for line in ["b", "c", "d"] { file.append(record(line)) }
      #expect(try await lines.next()?.bytes.starts(with: "lines may be missing".utf8) == true)
      #expect(try await lines.next()?.bytes == Array("c".utf8))
    }
  }

  @Test func followingALogEndsWhenTheContainerIsGone() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: LogLimits())
      file.append(record("only"))
      file.append(record("prompt", isComplete: false))
      file.close()
      var result: [String] = []
      for try await line in LogReader(directory: directory).lines(LogQuery(follow: true), finished: { true }) {
        result.append(String(decoding: line.bytes, as: UTF8.self))
      }
      #expect(result == ["only", "prompt"])
    }
  }

  /// Otherwise a reader that resumes from the last line's time would get the lines in between again.
  @Test func logTimestampsStayInOrderWhenALineIsWrittenInSeveralParts() async throws {
    try await withDirectory { () async throws in
      var file = LogFile(directory: directory, limits: LogLimits())
      file.append(record("prompt", second: 1, isComplete: false))
      file.append(record("other", second: 2, stream: .stderr))
      func times() async throws -> [Timestamp] {
        var result: [Timestamp] = []
        for try await line in LogReader(directory: directory).lines(LogQuery()) { result.append(line.at) }
        return result
      }
      #expect(try await times() == [Timestamp(seconds: 2), Timestamp(seconds: 2)])
      file.append(record(" answer", second: 3))
      file.close()
      #expect(try await times() == [Timestamp(seconds: 2), Timestamp(seconds: 3)])
      #expect(try await read(LogQuery(since: Timestamp(seconds: 3))) == ["prompt answer"])
    }
  }

  @Test func aDirectoryWithoutLogFilesReadsAsAnEmptyLog() async throws {
    #expect(try await read() == [])
  }
}
