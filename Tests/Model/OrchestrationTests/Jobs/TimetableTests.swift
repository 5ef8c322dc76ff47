import ClusterModel
import Foundation
import Orchestration
import Testing

@testable import ManagerTestKit

@Suite struct TimetableTests {
  private func times(_ expression: String, in zone: String = "", after start: String, _ count: Int) throws -> [String] {
    var schedule = JobSchedule(expression)
    schedule.timeZone = zone
    let timetable = try Timetable(schedule)
    return sequence(first: try Timestamp(utc: start), next: timetable.next).dropFirst().prefix(count).map(\.utc)
  }

  @Test(arguments: [
    ("*/15 * * * *", ["2027-01-01T00:15", "2027-01-01T00:30"]),
    ("50/5 1 * * *", ["2027-01-01T01:50", "2027-01-01T01:55", "2027-01-02T01:50"]),
    ("30 8-11/2 * * MON-fri", ["2027-01-01T08:30", "2027-01-01T10:30", "2027-01-04T08:30"]),
    ("0 0 1,15 jan,jul *", ["2027-01-15T00:00", "2027-07-01T00:00"]),
    ("0 0 13 * fri", ["2027-01-08T00:00", "2027-01-13T00:00"]),
    ("0 0 */2 * fri", ["2027-01-15T00:00"]),
    ("0 0 * * sat-sun", ["2027-01-02T00:00", "2027-01-03T00:00", "2027-01-09T00:00"]),
    ("0 0 * * 7", ["2027-01-03T00:00"]), ("@weekly", ["2027-01-03T00:00"]), ("@daily", ["2027-01-02T00:00"]),
    ("0 0 29 2 *", ["2028-02-29T00:00", "2032-02-29T00:00"]),
  ])
  func cronFieldsYieldTheExpectedTimes(expression: String, expected: [String]) throws {
    #expect(try times(expression, after: "2027-01-01T00:00", expected.count) == expected)
  }

  @Test(arguments: [
    "", "* * * *", "* * * * * *", "@reboot", "60 * * * *", "*/0 * * * *", "*/90 * * * *", "5-1 * * * *", "1, * * * *",
    "- * * * *", "/ * * * *", "0 0 0 * *", "0 0 30 feb *", "0 0 * mon *",
  ])
  func invalidCronExpressionsAreRefused(expression: String) {
    #expect(throws: WarrenError.self) { try CronExpression(expression) }
  }

  @Test(arguments: ["Berlin", "CEST", "Europe/Nowhere"]) func invalidTimeZonesAreRefused(zone: String) {
    #expect(throws: WarrenError.self) { try times("@daily", in: zone, after: "2027-01-01T00:00", 1) }
  }

  @Test func daylightSavingTimeNeitherSkipsNorRepeatsARun() throws {
    let spring = try times("30 2 * * *", in: "Europe/Berlin", after: "2027-03-27T00:00", 3)
    #expect(spring == ["2027-03-27T01:30", "2027-03-28T01:30", "2027-03-29T00:30"])
    let autumn = try times("30 2 * * *", in: "Europe/Berlin", after: "2027-10-30T00:00", 3)
    #expect(autumn == ["2027-10-30T00:30", "2027-10-31T00:30", "2027-11-01T01:30"])
  }

  @Test(arguments: ["2027-03-28", "2027-10-31"]) func anHourlyJobRunsHourlyAcrossDaylightSaving(day: String) throws {
    let all = try times("30 * * * *", in: "Europe/Berlin", after: "\(day)T00:00", 4)
    #expect(all == (0...3).map { "\(day)T0\($0):30" })
  }

  /// These change at midnight, or by half an hour.
  @Test(
    arguments: ["America/Santiago", "America/Nuuk", "Australia/Lord_Howe"], ["@daily", "15 2 * * *", "30 23 * * *"])
  func aYearHas365DailyRuns(zone: String, expression: String) throws {
    let all = try times(expression, in: zone, after: "2027-01-01T00:00", 370)
    #expect(all.count { $0.hasPrefix("2027") } == 365)
  }
}
