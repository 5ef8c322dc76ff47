import Testing

@testable import VolumeStorage
@testable import Worker

@Suite struct WALMarkTests {
  private func time(_ seconds: Int64) -> NodeTime {
    NodeTime(boot: "b", uptimeNanoseconds: seconds * 1_000_000_000, dateNanoseconds: 0)
  }

  @Test func aLogHasTheTimeOfTheLastMarkThatItReaches() {
    var marks = WALMarks()
    for (position, seconds) in [(10, 1), (20, 2), (20, 3), (30, 4)] as [(WALPosition, Int64)] {
      marks.add(.init(position: position, time: time(seconds)))
    }
    #expect([9, 10, 29, 30].map { marks.last(reachedAt: $0)?.time } == [nil, time(1), time(3), time(4)])
    #expect(marks.first(since: time(2))?.position == 20 && marks.first(since: time(5)) == nil)
  }

  @Test func aLongLogKeepsFewerOldMarksAndNoneThatIsTooLate() {
    var marks = WALMarks()
    for number in 1...10_000 as ClosedRange<Int64> {
      marks.add(.init(position: WALPosition(number), time: time(number)))
    }
    #expect(marks.last(reachedAt: 9_999)?.time == time(9_999))
    #expect((1...10_000).allSatisfy { (marks.last(reachedAt: $0)?.position ?? .max) <= $0 })
    #expect((1...10_000).count { marks.last(reachedAt: $0)?.position == $0 } <= 2000)
  }

  @Test func segmentsFollowEachOtherAcrossTheHalvesOfTheirNumber() {
    let names = ["0000000100000000000000FF", "000000010000000100000000.partial", "000000010000000100000002"]
    let segments = names.compactMap { WALSegment(fileName: $0, size: 16 << 20) }
    #expect(WALSegment.run(from: names[0], in: segments).map(\.start) == [0xFF00_0000, 0x1_0000_0000])
    #expect(WALSegment.run(from: "0000000100000000000000FE", in: segments).isEmpty)
  }

  @Test func aStreamMakesCopiesRareOnlyWhileItContinuesTheCopy() {
    var schedule = ReplicationSchedule()
    schedule.note(.copied, start: .zero, end: .seconds(3), interval: .seconds(60))
    let states: [WALStreamState?] = [nil, .starting, .needsCopy, .needsShortening, .current]
    #expect(states.map { schedule.due(during: $0, mayWait: true).components.seconds } == [60, 60, 8, 60, 600])
    #expect(schedule.due(during: .current, mayWait: false) == .seconds(60))
    schedule.note(.frozeTooLong, start: .zero, end: .seconds(100), interval: .seconds(60))
    #expect(states.allSatisfy { schedule.due(during: $0, mayWait: true) == .seconds(110) })
  }
}
