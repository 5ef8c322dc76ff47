import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import VolumeStorage
@testable import Worker

@Suite(.serialized) struct ReplicaDamageTests {
  private struct Interruption: Error {}

  private let pair: ReplicationPair

  init() async throws { pair = try await ReplicationPair() }

  private func copy(
    _ text: String, while writers: WriterHealth, report: @escaping FetchReport = { _, _ in }
  ) async throws {
    try await pair.shell("echo \(text) >source/f")
    var sender = pair.sender(report: report)
    sender.writers = { writers }
    _ = try await sender.send(.copy(maxFreeze: .seconds(60)))
  }

  private static func niceness() -> Int32 { getpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0) }

  private func damage() async throws {
    try await copy("old", while: .healthy)
    try await copy("sound", while: .healthy)
    try await copy("damaged", while: .starting)
    try await copy("worse", while: .failing)
    try await copy("newest", while: .atRest)
  }

  /// The words in the promoted volume, and then those in the trash.
  private func promoted() async throws -> [Substring] {
    try await pair.promote()
    let text = try await pair.shell("cat b/new/data/f; cat b/*.trash/name b/*.trash/data/f 2>/dev/null || true")
    return text.split(whereSeparator: \.isWhitespace)
  }

  @Test func aFailoverUsesTheNewestCopyAndTrashesTheSoundOne() async throws {
    try await damage()
    #expect(await pair.replica?.soundAt != nil)
    #expect(try await promoted().joined() == "newest" + "rows-sound" + "sound")
  }

  @Test func aHealthyWriterFreesTheSecondTree() async throws {
    try await damage()
    try await copy("mended", while: .healthy)
    #expect(await pair.replica?.soundAt == nil)
    #expect(try await promoted() == ["mended"])
  }

  @Test func anInterruptedTransferLeavesTheSoundCopy() async throws {
    try await damage()
    try await pair.shell("head -c 1M /dev/urandom >source/large")
    await #expect(throws: Interruption.self) {
      try await copy("half", while: .failing) { done, _ in if done > 0 { throw Interruption() } }
    }
    #expect(try await promoted() == ["sound"])
  }

  @Test func onAShortDiskTheNewerTreeGivesWay() async throws {
    try await damage()
    try await pair.b.store.directory(of: "g").removeSecondTree()
    #expect(try await promoted() == ["sound"])
  }

  @Test func aCopyHasNormalPriorityOnlyUntilTheStandbyIsReady() async throws {
    let own = try await VolumeStorage.onOwnThread { Self.niceness() }
    for isFirst in [true, false] {
      let seen = NIOLockedValueBox<[Int32]>([])
      try await copy("\(isFirst)", while: .healthy) { _, _ in
        let nice = try await VolumeStorage.onOwnThread(priority: .background) { Self.niceness() }
        seen.withLockedValue { $0.append(nice) }
      }
      #expect(seen.withLockedValue { $0.first } == (isFirst ? own : min(own + 5, 19)))
    }
  }
}
