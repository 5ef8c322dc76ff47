import ClusterModel
import Foundation
import Testing

@testable import Orchestration

@Suite struct ZoneRulesTests {
  private static let directory = "/usr/share/zoneinfo"

  private func file(_ name: String) throws -> [UInt8] {
    Array(try #require(FileManager.default.contents(atPath: "\(Self.directory)/\(name)")))
  }

  /// Each change of offset, as the C library has it: seconds since 1970, and the offset then.
  private func changes(of name: String) throws -> [(time: Int, offset: Int)] {
    let process = Process()
    let output = Pipe()
    process.executableURL = URL(filePath: "/bin/sh")
    process.arguments = [
      "-c",
      #"zdump -V -c 2020,2045 "$0" | while read -r _ _ m d t y rest; do echo "$m $d $t $y UTC"; done | date -f - +%s |"#
        + #" while read -r s; do echo "@$s"; done | TZ=$0 date -f - '+%s %::z'"#, name,
    ]
    process.standardOutput = output
    try process.run()
    let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    return try text.split(separator: "\n").map { line in
      let numbers = line.split { " :+-".contains($0) }.compactMap { Int($0) }
      try #require(numbers.count == 4)
      return (numbers[0], (numbers[1] * 3600 + numbers[2] * 60 + numbers[3]) * (line.contains("-") ? -1 : 1))
    }
  }

  /// From 2038 on the offsets come from the file's recurring rule.
  @Test(arguments: [
    "Europe/Berlin", "Europe/Dublin", "America/Vancouver", "America/Nuuk", "America/Santiago", "Australia/Lord_Howe",
    "Pacific/Chatham", "Asia/Jerusalem", "Africa/Cairo", "Africa/Casablanca", "Antarctica/Troll", "Asia/Tehran",
  ])
  func `Time zone offsets match the C library`(name: String) throws {
    let rules = try #require(ZoneRules.installed(name))
    let expected = try changes(of: name)
    #expect(expected.count > 8)
    #expect(expected.map { rules.offset(at: $0.time) } == expected.map(\.offset))
  }

  @Test func `A schedule uses the machine's time zone rules, or else the built-in rules`() throws {
    var schedule = JobSchedule("0 3 * * *")
    schedule.timeZone = "Europe/Berlin"
    let phoenix = ZoneRules(try file("America/Phoenix"))
    let start = Timestamp(seconds: 1_798_761_600)
    #expect(try Timetable(schedule) { _ in phoenix }.next(after: start) == start + .seconds(10 * 3600))
    #expect(try Timetable(schedule) { _ in nil }.next(after: start) == start + .seconds(2 * 3600))
  }

  @Test func `A damaged time zone file is not used`() throws {
    let whole = try file("Europe/Berlin")
    for length in stride(from: 0, to: whole.count, by: 7) { #expect(ZoneRules(Array(whole.prefix(length))) == nil) }
    for index in whole.indices where index < 60 || index > whole.count - 120 {
      var damaged = whole
      damaged[index] = 0xff
      #expect(abs(ZoneRules(damaged)?.offset(at: 4_000_000_000) ?? 0) <= 26 * 3600)
    }
    #expect(ZoneRules.installed("../zoneinfo/Europe/Berlin") == nil && ZoneRules.installed("Europe/") == nil)
  }
}
