import ClusterModel
import FoundationEssentials
import LogFiles

/// The files of a node's usage history. See docs/design/history.md for their format.
///
/// The files are not synced, and a line that a power cut or a full disk has damaged is skipped.
struct UsageLog: Sendable {
  private static let files = 16
  private static let bytesPerFile = 4 << 20
  /// The index of the last number in an entry. A later release may append more numbers.
  private static let fields = 14

  /// Ends every complete line. Without this marker, a partly written line could be read with its last number cut short.
  private static let end = "."

  let directory: String

  /// The file with the periods that have not ended. It exists until the recorder stops in order.
  private var openFile: URL { URL(filePath: "\(directory)/open") }

  var lastSampleTime: Timestamp? {
    let attributes = try? FileManager.default.attributesOfItem(atPath: openFile.path)
    return (attributes?[.modificationDate] as? Date).map { Timestamp(seconds: Int64($0.timeIntervalSince1970)) }
  }

  func append(_ periods: [String: UsagePeriod], at time: Timestamp) {
    if !periods.isEmpty { append(Self.line(of: periods, at: time), at: time) }
  }

  /// Overwrites the file of open periods. Each of its lines is a time in seconds and a line of the log.
  func keep(open lines: [[String: UsagePeriod]]) {
    let text = lines.compactMap { periods in
      periods[""].map { "\($0.to.seconds) \(Self.line(of: periods, at: $0.to))\n" }
    }
    try? FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    try? Data(text.joined().utf8).write(to: openFile)
  }

  func close() { try? FileManager.default.removeItem(at: openFile) }

  /// Appends the periods that a crash or a power cut has kept out of the log.
  func recoverOpenPeriod() async {
    guard let data = try? Data(contentsOf: openFile) else { return }
    let last = try? await LogReader(directory: directory).lines(LogQuery(tail: 1)).first { _ in true }
    for line in String(decoding: data, as: UTF8.self).split(separator: "\n") where line.hasSuffix(Self.end) {
      let parts = line.split(separator: " ", maxSplits: 1)
      guard parts.count == 2, let seconds = Int64(parts[0]), seconds > last?.at.seconds ?? 0, seconds < 1 << 32 else {
        continue
      }
      append(String(parts[1]), at: Timestamp(seconds: seconds))
    }
  }

  private func append(_ line: String, at time: Timestamp) {
    var limits = LogLimits()
    limits.files = Self.files
    limits.bytesPerFile = Self.bytesPerFile
    let log = OutputLog(directory: directory, limits: limits)
    defer { log.close() }
    log.append([Array(line.utf8)], at: time)
  }

  private static func line(of periods: [String: UsagePeriod], at time: Timestamp) -> String {
    (periods.sorted(on: \.key).map { text(of: $1, named: $0, at: time) } + [end]).joined(separator: " ")
  }

  /// Passes each recorded period to `take`, oldest first.
  /// - Parameter services: the services to read; empty for all. The name "" stands for the whole machine.
  func read(_ query: LogQuery, of services: Set<String>, _ take: (String, UsagePeriod) -> Void) async throws {
    for try await line in LogReader(directory: directory).lines(query) where line.bytes.last == Self.end.utf8.last {
      for entry in line.bytes.split(separator: UInt8(ascii: " ")) {
        let name = String(decoding: entry.prefix { $0 != UInt8(ascii: ",") }, as: UTF8.self)
        guard services.isEmpty || services.contains(name), let period = Self.period(entry, at: line.at) else {
          continue
        }
        take(name, period)
      }
    }
  }

  private static func text(of period: UsagePeriod, named name: String, at time: Timestamp) -> String {
    let ages = [period.from, period.to, period.cpuPeak.at, period.memoryPeak.at].map { time.seconds - $0.seconds }
    let means = [
      period.seconds, period.cpuPercent * 100, period.cpuPeak.value * 100, period.throttledPercent * 100,
      period.memoryBytes / 1024, period.memoryPeak.value / 1024,
    ]
    let totals = [period.networkReceivedBytes, period.networkSentBytes, period.diskReadBytes, period.diskWrittenBytes]
    let rounded: [Int64] = means.map { Int64(exactly: $0.rounded()) ?? 0 }
    let free: Int64 = period.diskFreeBytes ?? -1
    let numbers: [Int64] = ages + rounded + totals + [free]
    return ([name] + numbers.map(String.init)).joined(separator: ",")
  }

  private static func period(_ entry: ArraySlice<UInt8>, at time: Timestamp) -> UsagePeriod? {
    guard let numbers = numbers(in: entry.drop { $0 != UInt8(ascii: ",") }), numbers.count > fields,
      numbers.prefix(4).allSatisfy({ Int32(exactly: $0) != nil })
    else { return nil }
    let times = numbers.prefix(4).map { Timestamp(seconds: time.seconds - $0) }
    var period = UsagePeriod(from: times[0], to: times[1], seconds: Double(numbers[4]))
    period.cpuPercent = Double(numbers[5]) / 100
    period.cpuPeak = UsagePeriod.Peak(Double(numbers[6]) / 100, at: times[2])
    period.throttledPercent = Double(numbers[7]) / 100
    period.memoryBytes = Double(numbers[8]) * 1024
    period.memoryPeak = UsagePeriod.Peak(Double(numbers[9]) * 1024, at: times[3])
    period.networkReceivedBytes = numbers[10]
    period.networkSentBytes = numbers[11]
    period.diskReadBytes = numbers[12]
    period.diskWrittenBytes = numbers[13]
    period.diskFreeBytes = numbers[14] < 0 ? nil : numbers[14]
    return period
  }

  /// Parses integers that each follow a comma. It makes no strings, because a month has millions of numbers.
  private static func numbers(in text: ArraySlice<UInt8>) -> [Int64]? {
    var numbers: [Int64] = []
    numbers.reserveCapacity(fields + 1)
    var sign: Int64 = 1
    for byte in text {
      switch byte {
      case UInt8(ascii: ","):
        numbers.append(0)
        sign = 1
      case UInt8(ascii: "-"): sign = -1
      case UInt8(ascii: "0")...UInt8(ascii: "9"):
        numbers[numbers.count - 1] = numbers[numbers.count - 1] &* 10 &+ sign * Int64(byte - UInt8(ascii: "0"))
      default: return nil
      }
    }
    return numbers
  }
}
