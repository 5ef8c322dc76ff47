import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage

struct VerificationLogTests {
  private var log = VerificationLog(subject: "1 n2")

  private static func time(minutes: Int64) -> NodeTime {
    let nanoseconds = minutes * 60_000_000_000
    return NodeTime(boot: "boot", uptimeNanoseconds: nanoseconds, dateNanoseconds: nanoseconds)
  }

  /// Simulates one copy of a terabyte replica, and returns the slice that it verified.
  @discardableResult
  private mutating func copy(at minute: Int64, every interval: Duration = .seconds(60)) -> Range<Double>? {
    log.beginPassIfDue(now: Self.time(minutes: minute))
    let slice = log.slice(ofAbout: 256 << 20, of: 1 << 40, every: interval)
    if let slice { log.noteEqual(slice) }
    return slice
  }

  @Test(arguments: [1, 60, 24 * 60] as [Int64]) mutating func everyFileOfACopyIsVerifiedOnceAWeek(minutes: Int64) {
    var compared: [Double: [Int64]] = [:]
    for minute in stride(from: 0, to: 30 * 24 * 60, by: Int(minutes)).map(Int64.init) {
      let slice = copy(at: minute, every: .seconds(minutes * 60))
      for position in [0, 0.3, 0.999_999] where slice?.contains(position) == true {
        compared[position, default: []].append(minute)
      }
    }
    #expect(compared.count == 3)
    for times in compared.values {
      #expect(times.count == 5)
      #expect(zip(times.dropFirst(), times).allSatisfy { $0 - $1 <= 7 * 24 * 60 })
    }
  }

  @Test mutating func aMismatchBetweenACopyAndItsSourceIsReportedUntilAFullVerificationPasses() throws {
    copy(at: 0)
    log.noteDifferences(["rows/a"])
    log.noteDifferences(["rows/a", "rows/b"])
    while log.isPassing { copy(at: 1) }
    log = try JSONDecoder().decode(VerificationLog.self, from: JSONEncoder().encode(log))
    #expect(log.result.differences == ["rows/a", "rows/b"] && log.result.verifiedAt == nil)
    #expect(copy(at: 23 * 60) == nil)
    copy(at: 24 * 60)
    #expect(log.result.differenceCount == 2)
    while log.isPassing { copy(at: 24 * 60 + 1) }
    #expect(log.result.differenceCount == 0 && log.result.verifiedAt == Self.time(minutes: 24 * 60).date)
  }
}
