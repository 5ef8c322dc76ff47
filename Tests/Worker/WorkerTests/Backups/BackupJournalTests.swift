import ClusterModel
import Foundation
import GRDB
import NIOConcurrencyHelpers
import TestKit
import Testing
import WorkerTestKit

@testable import Worker

@Suite final class BackupJournalTests: Sendable {
  private let directory = "\(NSTemporaryDirectory())/warren-backups-\(UUID())"
  private var path: String { "\(directory)/worker.sqlite" }

  /// A journal as 0.2.0 leaves it.
  private static let version6 = """
    CREATE TABLE grdb_migrations (identifier TEXT NOT NULL PRIMARY KEY);
    INSERT INTO grdb_migrations VALUES ('1'), ('2'), ('3'), ('4'), ('5'), ('6');
    CREATE TABLE task (id TEXT PRIMARY KEY, body BLOB NOT NULL, progress BLOB NOT NULL) WITHOUT ROWID;
    CREATE TABLE manager (address TEXT PRIMARY KEY, node TEXT NOT NULL, weight INTEGER NOT NULL) WITHOUT ROWID;
    CREATE TABLE founder (id INTEGER PRIMARY KEY CHECK (id = 1), number INTEGER NOT NULL);
    CREATE TABLE secret (id TEXT PRIMARY KEY, sealed BLOB NOT NULL);
    CREATE TABLE network (id TEXT PRIMARY KEY, body BLOB NOT NULL) WITHOUT ROWID;
    CREATE TABLE catalog (id TEXT PRIMARY KEY, body BLOB NOT NULL) WITHOUT ROWID;
    INSERT INTO manager VALUES ('h1:8080', 'h1', 1);
    INSERT INTO network VALUES ('network/db', x'1a026462');
    """

  init() throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    try DatabaseQueue(path: path).write { try $0.execute(sql: Self.version6) }
  }

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func state() throws -> JournaledState {
    JournaledState(try Journal(path: path), clock: ManualClock(), logger: TemporaryContainerd.silence)
  }

  @Test func anUpgradedJournalKeepsItsRowsAndStoresBackupPasswordsEncrypted() async throws {
    let destination = BackupDestination(id: "d", name: "d", repository: "/b")
    let access = BackupAccess(repository: "/b", password: "node password")
    var assignment = Assignment()
    assignment.backups.updated = [BackupPlan(destination: destination, access: access, cluster: "c")]
    try await state().save(assignment)
    assignment.network.updated = [.internalNetwork("db")]
    #expect(try await state().load() == assignment)
    #expect(try Data(contentsOf: URL(filePath: path)).range(of: Data(access.password.utf8)) == nil)
    try await state().save(.complete([]))
    #expect(try await state().load() == Assignment())
  }

  @Test func anInterruptedBackupCountsAsFailedAndKeepsTheLastSnapshot() async throws {
    let blank = BackupRecord("v", at: "d")
    await BackupLedger(try Journal(path: path), logger: TemporaryContainerd.silence).update(blank) {
      $0.snapshotID = "good"
      $0.isRunning = true
    }
    let next = BackupLedger(try Journal(path: path), logger: TemporaryContainerd.silence)
    await next.load()
    let record = try #require(await next.records[blank.id])
    #expect(!record.isRunning && record.error.contains("interrupted") && record.snapshotID == "good")
  }

  @Test func backupResultsAreResentAfterAFailureAndInEachNewSession() async throws {
    let ledger = BackupLedger(try Journal(path: path), logger: TemporaryContainerd.silence)
    let clock = ManualClock()
    let received = NIOLockedValueBox<[BackupRecord]>([])
    let send: BackupReconciler.Report = { records in
      if clock.now.offset == .zero { throw WarrenError(.unavailable, "no session") }
      received.withLockedValue { $0 += records }
    }
    let reporting = Task { await ledger.report(to: send, clock: clock) }
    defer { reporting.cancel() }
    let blanks = (0..<20).map { BackupRecord("v\($0)", at: "d") }
    for blank in blanks { await ledger.update(blank) { $0.snapshotID = "first" } }
    try await eventually("a report has failed") { clock.sleepers == 1 }
    clock.advance(by: .seconds(2))
    try await eventually("all are reported") { received.withLockedValue { $0.count } == 20 }
    await ledger.update(blanks[0]) { $0.snapshotID = "second" }
    try await eventually("only the change is reported") { received.withLockedValue { $0.count } == 21 }
    #expect(received.withLockedValue { $0.last?.snapshotID } == "second")
    await ledger.keep(Set(blanks.map(\.id)))
    try await eventually("all are reported again") { received.withLockedValue { $0.count } == 41 }
  }
}
