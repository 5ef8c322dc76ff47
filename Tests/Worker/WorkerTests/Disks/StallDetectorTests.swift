import ClusterModel
import Foundation
import TestKit
import Testing

@testable import Worker

struct StallDetectorTests {
  /// Ticks every 5 s for this long, while no probe is answered.
  private func detector(after seconds: Int, counters: (Int) -> (reads: Int, writes: Int, inFlight: Int)?)
    -> StallDetector
  {
    var detector = StallDetector()
    for now in stride(from: 0, through: seconds, by: 5) {
      let stat = counters(now).map { "\($0.reads) 0 0 0 \($0.writes) 0 0 0 \($0.inFlight) 0 0\n" }
      #expect(detector.tick(stat.flatMap(DiskCounters.init), now: .seconds(now)) == (now == 0))
    }
    return detector
  }

  @Test func aDiskHasStalledAfterAMinuteWithoutAnAnswer() {
    #expect(!detector(after: 55) { _ in nil }.isStalled(now: .seconds(55)))
    #expect(detector(after: 60) { _ in nil }.isStalled(now: .seconds(60)))
    #expect(detector(after: 60) { _ in (1, 1, 30) }.isStalled(now: .seconds(60)))
    #expect(detector(after: 60) { ($0, 1, 0) }.isStalled(now: .seconds(60)), "a frozen file system still reads")
  }

  @Test func aSlowDiskThatMakesProgressHasNotStalled() {
    #expect(!detector(after: 600) { (1, $0 / 50, 30) }.isStalled(now: .seconds(600)))
    #expect(!detector(after: 600) { ($0, 1, 30) }.isStalled(now: .seconds(600)))
  }

  @Test func aSuspicionComesBeforeAStallAndOutlastsIt() {
    var detector = detector(after: 20) { _ in nil }
    #expect(detector.isSuspect(now: .seconds(20)))
    detector.answered()
    #expect(detector.isSuspect(now: .seconds(45)) && !detector.isSuspect(now: .seconds(50)))
    #expect(!detector.tick(nil, now: .seconds(25)) && detector.tick(nil, now: .seconds(30)))
  }

  @Test func theAliveMarkShowsAnAbsenceButNoQuickRestart() throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let mark = AliveMark(in: directory.path)
    let now = Timestamp(seconds: Int64(Date().timeIntervalSince1970))
    #expect(mark.start(now: now + .seconds(3600)).absentSince == nil)
    mark.renew()
    #expect(mark.start(now: now + .seconds(35)).absentSince == nil)
    let absentSince = try #require(mark.start(now: now + .seconds(3600)).absentSince)
    #expect(absentSince >= now + .seconds(40))
    #expect(mark.start(now: .epoch).startedAt > now)
  }
}
