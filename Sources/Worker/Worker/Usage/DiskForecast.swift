import ClusterModel

/// Predicts when a disk will be full, from its usage in the last hours. It does no I/O.
enum DiskForecast {
  static let window = Duration.seconds(12 * 3600)
  private static let leastHours = 6
  private static let warningDays = 3

  /// The days until the disk is full, or 0 (no warning) unless the disk is filling steadily and will be full soon.
  /// - Parameter wasWarning: whether a warning is active. If so, the threshold is a day higher, to prevent flapping.
  static func daysUntilFull(after periods: [UsagePeriod], now: Timestamp, wasWarning: Bool) -> Int {
    let recent = periods.filter { (.zero...window).contains(now - $0.to) }.sorted(on: \.to)
    let byHour = Dictionary(recent.map { (Int((now - $0.to) / .seconds(3600)), $0) }) { $1 }
    let hours = byHour.values.sorted(on: \.to).compactMap { period in
      period.diskFreeBytes.map { (at: period.to, free: Double($0)) }
    }
    guard hours.count > leastHours, let first = hours.first, let last = hours.last else { return 0 }
    let rates = zip(hours, hours.dropFirst()).map { ($0.free - $1.free) / (($1.at - $0.at) / .seconds(86_400)) }
    // Use the lower of the median and the mean rate. A single large download inflates the mean but not the median. A
    // log that grows steadily and is then rotated inflates the median but not the mean.
    let mean = (first.free - last.free) / ((last.at - first.at) / .seconds(86_400))
    let perDay = min(rates.sorted()[(rates.count - 1) / 2], mean)
    guard perDay > 0, case let days = last.free / perDay, days <= Double(warningDays + (wasWarning ? 1 : 0)) else {
      return 0
    }
    return max(Int(days.rounded(.up)), 1)
  }
}
