import ClusterModel
import Foundation
import Testing
import WarrenAPI
import WarrenProto

struct LogBatchTests {
  private let lines = [
    LogLine(at: Timestamp(seconds: 2, nanoseconds: 5), stream: .stdout, bytes: [0xFF, 0x0A, 0]),
    LogLine(at: Timestamp(seconds: 1), stream: .stderr, bytes: []),
    LogLine(at: .epoch, stream: .stdout, bytes: [UInt8](repeating: 65, count: 70_000)),
  ]

  private func messages(acceptsBatches: Bool) throws -> [Warren_V1_LogEntry] {
    var batch = LogBatch()
    for line in lines { batch.append(line) }
    return try batch.messages(acceptsBatches: acceptsBatches)
  }

  @Test(arguments: [true, false]) func linesArriveUnchanged(acceptsBatches: Bool) throws {
    let messages = try messages(acceptsBatches: acceptsBatches)
    #expect(messages.count == (acceptsBatches ? 1 : 3))
    #expect(try messages.flatMap { try $0.entries() }.map(LogLine.init(wire:)) == lines)
  }

  @Test func aBatchWhoseColumnsDoNotMatchIsRefused() throws {
    let damages: [(inout Warren_V1_LogBatch) -> Void] = [
      { $0.lengths[0] = .max }, { $0.sourceIndexes[1] = 2 }, { $0.unixNanoseconds = [] }, { $0.text.removeLast() },
    ]
    for damage in damages {
      var message = try #require(try messages(acceptsBatches: true).first)
      damage(&message.batch)
      #expect(throws: WarrenError.self) { try message.entries() }
    }
  }
}
