/// The five fields of crontab(5): minute, hour, day of month, month and day of week.
package struct CronExpression: Equatable, Sendable {
  package let minutes: Set<Int>
  package let hours: Set<Int>
  private let days: Set<Int>
  private let months: Set<Int>
  /// Sunday is 0.
  private let weekdays: Set<Int>
  /// Whether day of month and day of week are combined with OR. As in cron, true if neither field begins with `*`.
  private let takesEitherDay: Bool

  private static let shorthands = [
    "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
  ]
  private static let longestMonths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]

  /// - Throws: `invalidArgument`, also for a date that never occurs, such as 30 February.
  package init(_ text: String) throws(WarrenError) {
    let what = "schedule \(text.quoted) is not valid"
    if text.utf8.count > 512 { throw .invalid(what, "it is longer than 512 bytes", "use ranges and steps") }
    let fields = (Self.shorthands[text.lowercased()] ?? text.lowercased()).split(whereSeparator: \.isWhitespace)
    guard fields.count == 5 else {
      throw .invalid(
        what, "it needs five fields: minute, hour, day of month, month and day of week",
        "use for example '0 3 * * *', or @hourly, @daily, @weekly, @monthly or @yearly")
    }
    minutes = try Field.minute.values(fields[0], what)
    hours = try Field.hour.values(fields[1], what)
    days = try Field.day.values(fields[2], what)
    months = try Field.month.values(fields[3], what)
    weekdays = Set(try Field.weekday.values(fields[4], what).map { $0 % 7 })
    takesEitherDay = !fields[2].hasPrefix("*") && !fields[4].hasPrefix("*")
    let firstDay = days.min() ?? 1
    guard takesEitherDay || months.contains(where: { firstDay <= Self.longestMonths[$0 - 1] }) else {
      throw .invalid(what, "none of its months has a day \(firstDay)", "use an earlier day")
    }
  }

  /// - Parameter weekday: Sunday is 0.
  package func matches(month: Int, day: Int, weekday: Int) -> Bool {
    let isDay = days.contains(day)
    let isWeekday = weekdays.contains(weekday)
    return months.contains(month) && (takesEitherDay ? isDay || isWeekday : isDay && isWeekday)
  }
}

private struct Field {
  let name: String
  let range: ClosedRange<Int>
  /// The names of the field's values, starting with the lowest.
  var names: [Substring] = []

  static let minute = Field(name: "minute", range: 0...59)
  static let hour = Field(name: "hour", range: 0...23)
  static let day = Field(name: "day of month", range: 1...31)
  static let month = Field(
    name: "month", range: 1...12,
    names: ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"])
  static let weekday = Field(
    name: "day of week", range: 0...7, names: ["sun", "mon", "tue", "wed", "thu", "fri", "sat"])

  func values(_ text: Substring, _ what: String) throws(WarrenError) -> Set<Int> {
    var values: Set<Int> = []
    for item in text.fields(separator: ",") {
      let parts = item.fields(separator: "/", maxSplits: 1)
      guard let bounds = bounds(parts[0], hasStep: parts.count == 2) else {
        throw .invalid(
          what, "\(String(item).quoted) is no \(name)",
          "use \(range.lowerBound) to \(range.upperBound), *, a list, or a range that begins with its lower end")
      }
      // A step beyond the field's range is refused, because `*/90` would not mean every 90 minutes.
      guard let step = parts.count == 2 ? Int(parts[1]) : 1, (1...range.count).contains(step) else {
        throw .invalid(what, "the step of \(String(item).quoted) does not fit the \(name)", "use 1 to \(range.count)")
      }
      values.formUnion(stride(from: bounds.lowerBound, through: bounds.upperBound, by: step))
    }
    return values
  }

  private func bounds(_ text: Substring, hasStep: Bool) -> ClosedRange<Int>? {
    if text == "*" { return range }
    let ends = text.fields(separator: "-", maxSplits: 1)
    guard let first = value(ends[0]) else { return nil }
    if ends.count == 1 { return first...(hasStep ? range.upperBound : first) }
    guard var last = value(ends[1]) else { return nil }
    if ends[1] == "sun", first > 0 { last = 7 }
    return first <= last ? first...last : nil
  }

  private func value(_ text: Substring) -> Int? {
    let number = names.firstIndex(of: text).map { $0 + range.lowerBound } ?? Int(text)
    return number.flatMap { range.contains($0) ? $0 : nil }
  }
}
