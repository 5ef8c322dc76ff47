import ClusterModel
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

  func append(_ periods: [String: UsagePeriod], at time: Timestamp) {
    if periods.isEmpty { return }
    var limits = LogLimits()
    limits.files = Self.files
    limits.bytesPerFile = Self.bytesPerFile
    let log = OutputLog(directory: directory, limits: limits)
    defer { log.close() }
    let entries = periods.sorted(on: \.key).map { Self.text(of: $1, named: $0, at: time) }
    log.append([Array((entries + [Self.end]).joined(separator: " ").utf8)], at: time)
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
    let numbers = ages + means.map { Int64(exactly: $0.rounded()) ?? 0 } + totals + [period.diskFreeBytes ?? -1]
    return ([name] + numbers.map(String.init)).joined(separator: ",")
  }

  private static func period(_ entry: ArraySlice<UInt8>, at time: Timestamp) -> UsagePeriod? {
    let texts = entry.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false).dropFirst()
    let numbers = texts.compactMap { Int64(String(decoding: $0, as: UTF8.self)) }
    guard numbers.count == texts.count, numbers.count > fields,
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
}
