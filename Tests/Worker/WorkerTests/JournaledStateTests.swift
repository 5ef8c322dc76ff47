import ClusterModel
import Foundation
import GRDB
import Logging
import TestKit
import Testing
import WorkerTestKit

@testable import Worker

@Suite(.timeLimit(.minutes(10))) final class JournaledStateTests: Sendable {
  private let directory = "\(NSTemporaryDirectory())/warren-state-\(UUID().uuidString)"
  private let clock = ManualClock()
  private let journal: Journal
  private let state: JournaledState

  init() throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    journal = try Journal(path: "\(directory)/worker.sqlite")
    state = JournaledState(journal, clock: clock, logger: TemporaryContainerd.silence)
  }

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  /// An assignment with one record of each kind for each name.
  private func assignment(_ names: [String], removing removed: [String] = [], isComplete: Bool = false) -> Assignment {
    var assignment = Assignment()
    assignment.isComplete = isComplete
    assignment.secrets.updated = names.map { NodeSecret(id: .init($0), name: $0, data: [1]) }
    assignment.secrets.removed = removed.map { .init($0) }
    assignment.network.updated = names.map { .internalNetwork($0) }
    assignment.network.removed = removed.map { "network/\($0)" }
    assignment.catalog.updated = names.map { CatalogRecord(ClusterNetwork(id: .init($0), name: $0)) }
    assignment.catalog.removed = removed.map { "network/\($0)" }
    return assignment
  }

  private func execute(_ sql: String) async throws { try await journal.database.write { try $0.execute(sql: sql) } }

  @Test func theJournalAccumulatesChangesUntilAFullAssignmentReplacesThem() async throws {
    await state.save(assignment(["a", "b"], isComplete: true))
    await state.save(assignment(["c"], removing: ["a"]))
    #expect(try await state.load() == assignment(["b", "c"]))
    await state.save(assignment(["c", "d"], isComplete: true))
    #expect(try await state.load() == assignment(["c", "d"]))
  }

  @Test func savingTheSameFullAssignmentAgainWritesNothing() async throws {
    await state.save(assignment(["a"], isComplete: true))
    let before = try await journal.database.read { $0.totalChangesCount }
    await state.save(assignment(["a"], isComplete: true))
    #expect(try await journal.database.read { $0.totalChangesCount } == before)
  }

  @Test(arguments: [false, true]) func failedJournalWritesAreMergedAndRetried(isComplete: Bool) async throws {
    await state.save(assignment(["a"], isComplete: true))
    let tables = ["secret", "network", "catalog"]
    for table in tables {
      try await execute("CREATE TRIGGER full_\(table) BEFORE INSERT ON \(table) BEGIN SELECT RAISE(ABORT, 'full'); END")
    }
    await state.save(assignment(["b", "c"], removing: isComplete ? [] : ["a"], isComplete: isComplete))
    await state.save(assignment(["d"], removing: ["b"]))
    #expect(try await state.load() == assignment(["a"]))
    for table in tables { try await execute("DROP TRIGGER full_\(table)") }
    let retries = Task { await state.retryWrites() }
    defer { retries.cancel() }
    try await eventually("the journal has caught up") {
      if let delay = clock.nextWakeup { clock.advance(by: delay) }
      return try await state.load() == assignment(["c", "d"])
    }
  }

  @Test func aFullAssignmentReplacesOrRemovesUnreadableSecrets() async throws {
    await state.save(assignment(["a", "b"], isComplete: true))
    try await execute("UPDATE secret SET sealed = x'00'")
    #expect(try await state.load().secrets.isEmpty)
    await state.save(assignment(["a"], isComplete: true))
    #expect(try await state.load() == assignment(["a"]))
    #expect(try await journal.secrets.read().unreadable.isEmpty)
  }
}
