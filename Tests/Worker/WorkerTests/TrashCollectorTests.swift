import ClusterModel
import Foundation
import Logging
import Testing
import VolumeStorage

@testable import Worker

/// These tests run in virtual time, in which each tick stands for `TrashPolicy.interval`.
@Suite final class TrashCollectorTests: Sendable {
  private let root = "/tmp/warren-trash-\(UUID().uuidString)"
  private var trash: VolumeTrash { VolumeDirectories(root: root).trash }

  deinit { try? FileManager.default.removeItem(atPath: root) }

  private func delete(_ id: String, named name: String = "data", at seconds: Int64, isExpendable: Bool = false)
    async throws
  {
    try FileManager.default.createDirectory(atPath: "\(root)/\(id)/data", withIntermediateDirectories: true)
    var copy = VolumeCopy(ClusterVolume(id: VolumeID(id), name: name), deletedAt: Timestamp(seconds: seconds))
    copy.isExpendable = isExpendable
    try await trash.add(copy)
  }

  /// Simulates a daemon that runs for this long.
  private func run(for time: Duration, isDiskLow: @escaping @Sendable () -> Bool = { false }) async {
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let collector = TrashCollector(trash: trash, logger: logger, isDiskLow: isDiskLow)
    var policy = TrashPolicy()
    for _ in 0..<Int(time / TrashPolicy.interval) { await collector.tick(&policy) }
  }

  /// By the node's clock, one entry was deleted decades ago and the other decades in the future.
  @Test func aTrashedVolumeIsKeptForAWeekOfUptimeRegardlessOfTheWallClock() async throws {
    try await delete("past", at: 0)
    try await delete("future", at: 4_000_000_000)
    await run(for: VolumeCopy.trashPeriod / 2)
    try await delete("later", at: 0)
    await run(for: VolumeCopy.trashPeriod / 2)
    #expect(trash.ids == ["future", "later", "past"])
    await run(for: .seconds(3600))
    #expect(trash.ids == ["later"])
  }

  @Test func diskPressureLeavesAnOnlyCopyAndTheNewestCopyOfAnUpdate() async throws {
    try await delete("only", at: 1)
    try await delete("moved", at: 2, isExpendable: true)
    try await delete("older", named: "\(VolumeCopy.updateProject)_data", at: 3)
    try await delete("newest", named: "\(VolumeCopy.updateProject)_data", at: 4)
    await run(for: .seconds(120)) { true }
    #expect(trash.ids == ["newest", "only"])
  }

  @Test func diskPressureLeavesAnOlderCopyWholeIfTheNewerLacksAPartOfIt() async throws {
    try await delete("older", named: "\(VolumeCopy.updateProject)_data", at: 3)
    try await delete("rows", named: "\(VolumeCopy.updateProject)_rows", at: 3)
    try await delete("newest", named: "\(VolumeCopy.updateProject)_data", at: 4)
    await run(for: .seconds(120)) { true }
    #expect(trash.ids == ["newest", "older", "rows"])
  }

  @Test func diskPressureRemovesTheOldestFirstAndOnlyAsFarAsNeeded() async throws {
    for (id, seconds) in [("a", 3), ("b", 1), ("c", 4), ("d", 2)] {
      try await delete(id, at: Int64(seconds), isExpendable: true)
    }
    await run(for: TrashPolicy.interval * 2) { true }
    #expect(trash.ids.count == 4, "images go first")
    await run(for: .seconds(60)) { self.trash.ids.count > 2 }
    #expect(trash.ids == ["a", "c"])
  }
}
