package import ClusterModel
import Foundation

/// Computes the times at which a cron schedule fires in its time zone.
///
/// If a daylight saving change skips a scheduled time, the job runs as if the clocks had not changed yet. If a time
/// occurs twice, the job runs only at the first occurrence. Neither rule applies to a job that runs in every hour.
package struct Timetable {
  private let expression: CronExpression
  /// Returns the zone's offset from UTC at a time. Both are in seconds, and the time counts from 1970.
  private let zoneOffset: (Int) -> Int

  private static let day = 86400
  /// The limit of the search. The rarest date, 29 February on a given weekday, occurs within 40 years.
  private static let mostDays = 40 * 366

  /// - Throws: `invalidArgument`.
  package init(_ schedule: JobSchedule) throws(WarrenError) { try self.init(schedule) { ZoneRules.installed($0) } }

  init(_ schedule: JobSchedule, installed: (String) -> ZoneRules?) throws(WarrenError) {
    expression = try CronExpression(schedule.expression)
    let name = schedule.timeZone
    // Only names such as `Europe/Berlin` are accepted: programs disagree on what abbreviations and offsets mean.
    let isRegion = name.utf8.count <= 64 && name.utf8.contains(UInt8(ascii: "/"))
    if ["", "UTC"].contains(name) {
      zoneOffset = { _ in 0 }
    } else if isRegion, let rules = installed(name) {
      zoneOffset = rules.offset
    } else if isRegion, let builtIn = TimeZone(identifier: name) {
      // The machine has no tzdata for the zone, so Foundation's built-in rules are used.
      zoneOffset = { builtIn.secondsFromGMT(for: Date(timeIntervalSince1970: Double($0))) }
    } else {
      throw .invalid("time zone \(name.quoted) is not valid", "it is unknown", "use UTC, or a name like Europe/Berlin")
    }
  }

  package func next(after time: Timestamp) -> Timestamp? {
    let start = Int(time.seconds)
    // Start a day early, because a daylight saving change may have moved one of yesterday's scheduled times into today.
    let first = (start + offset(at: start)) / Self.day - 1
    for midnight in (first...first + Self.mostDays).lazy.map({ $0 * Self.day }) {
      // `Calendar` would be too slow when a rare date is looked up for each of hundreds of backups.
      var date = tm()
      guard gmtime_r([midnight], &date) != nil,
        expression.matches(month: Int(date.tm_mon) + 1, day: Int(date.tm_mday), weekday: Int(date.tm_wday)),
        let found = moments(ofDay: midnight).filter({ $0 > start }).min()
      else { continue }
      return Timestamp(seconds: Int64(found))
    }
    return nil
  }

  /// - Parameter midnight: the start of the local day, in seconds since 1970 as if the local time were UTC.
  private func moments(ofDay midnight: Int) -> [Int] {
    let times = expression.hours.flatMap { hour in expression.minutes.map { midnight + hour * 3600 + $0 * 60 } }
    let before = offset(at: midnight - Self.day)
    let after = offset(at: midnight + 2 * Self.day)
    if before == after { return times.map { $0 - before } }
    return times.flatMap { local -> [Int] in
      let real = [local - before, local - after].filter { $0 + offset(at: $0) == local }
      return expression.hours.count == 24 ? real : [real.min() ?? local - before]
    }
  }

  private func offset(at seconds: Int) -> Int { zoneOffset(seconds) }
}
