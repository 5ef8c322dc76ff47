import Foundation

/// A yearly daylight saving rule, parsed from a POSIX TZ string such as `CET-1CEST,M3.5.0,M10.5.0/3`.
/// https://www.rfc-editor.org/rfc/rfc8536#section-3.3
struct RecurringZoneRule {
  /// A clock change on the nth weekday of a month, at a local time.
  private struct Change {
    let month: Int
    /// The week of the month. 5 means the last.
    let week: Int
    /// 0 is Sunday.
    let weekday: Int
    let seconds: Int

    init?(_ text: Substring) {
      let parts = text.split(separator: "/")
      let numbers = parts.first?.dropFirst().split(separator: ".").compactMap { Int($0) } ?? []
      guard text.hasPrefix("M"), numbers.count == 3, (1...12).contains(numbers[0]), (1...5).contains(numbers[1]),
        (0...6).contains(numbers[2]), let seconds = parts.count == 2 ? RecurringZoneRule.seconds(parts[1]) : 7200
      else { return nil }
      month = numbers[0]
      week = numbers[1]
      weekday = numbers[2]
      self.seconds = seconds
    }

    /// The local time of the change in this year, in seconds since 1970 as if the local time were UTC.
    func time(in year: Int) -> Int {
      let first = Self.firstDay(of: month, in: year)
      // Day 0, 1 January 1970, was a Thursday.
      let day = first + (weekday - (first + 4) % 7 + 7) % 7 + (week - 1) * 7
      return (day < Self.firstDay(of: month + 1, in: year) ? day : day - 7) * 86_400 + seconds
    }

    private static func firstDay(of month: Int, in year: Int) -> Int {
      var date = tm()
      date.tm_year = Int32(clamping: year - 1900)
      date.tm_mon = Int32(month - 1)
      date.tm_mday = 1
      return timegm(&date) / 86_400
    }
  }

  private let standard: Int
  private let daylight: Int
  private let start: Change
  private let end: Change

  /// - Returns: nil for invalid text, and for the day-of-year forms (`Jn` and `n`), which no time zone uses.
  init?(_ text: String) {
    let parts = text.split(separator: ",")
    // Zone names are letters, or any text in angle brackets. Offsets are positive west of Greenwich.
    let unquoted = parts.first?.split(separator: "<").map { $0.split(separator: ">", omittingEmptySubsequences: false) }
    let offsets = unquoted?.compactMap(\.last).flatMap { $0.split(whereSeparator: \.isLetter) }.map(Self.seconds) ?? []
    guard parts.count == 3, let west = offsets.first ?? nil, let start = Change(parts[1]), let end = Change(parts[2])
    else { return nil }
    standard = -west
    daylight = -((offsets.count > 1 ? offsets[1] : nil) ?? west - 3600)
    self.start = start
    self.end = end
  }

  func offset(at time: Int) -> Int {
    // `year` is only an estimate, so the changes of the neighbouring years are included.
    let year = 1970 + time / 31_556_952
    let changes = (year - 2...year + 1).flatMap { year in
      [
        (time: start.time(in: year) - standard, offset: daylight),
        (time: end.time(in: year) - daylight, offset: standard),
      ]
    }
    return changes.filter { $0.time <= time }.max { $0.time < $1.time }?.offset ?? standard
  }

  /// Parses `[+-]hh[:mm[:ss]]` into seconds.
  private static func seconds(_ text: Substring) -> Int? {
    let numbers = text.split(separator: ":").map { Int16($0).map { abs(Int($0)) } }
    guard (1...3).contains(numbers.count), !numbers.contains(nil) else { return nil }
    return zip(numbers, [3600, 60, 1]).reduce(0) { $0 + ($1.0 ?? 0) * $1.1 } * (text.hasPrefix("-") ? -1 : 1)
  }
}
