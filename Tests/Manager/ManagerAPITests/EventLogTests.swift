import ClusterModel
import Foundation
import Raft
import Testing
import WarrenProto

@testable import ClusterStore
@testable import ManagerAPI
@testable import ManagerTestKit

@Suite(.timeLimit(.minutes(10))) struct EventLogTests {
  private func creation(_ name: String, index: LogIndex, second: Int64) -> ClusterStore.Update {
    let service = ClusterService(id: ServiceID(name), spec: APIFixture.spec(name))
    return .applied(
      StoreEvent(index: index, at: Timestamp(seconds: second), changes: [.service(old: nil, new: service)]))
  }

  /// Runs an event log from start to shutdown, and returns all events that it then holds.
  private func record(_ updates: [ClusterStore.Update], in directory: String) async throws -> [String] {
    let log = await EventLog(directory: directory, now: { Timestamp(seconds: 5000) })
    updates.forEach(log.take)
    log.finish()
    await log.run()
    return try await log.events(LogQuery()).reduce(into: []) { $0.append($1.name.isEmpty ? $1.action : $1.name) }
  }

  @Test func `The event log skips replayed entries, and continues after a restore`() async throws {
    let directory = try APIFixture.temporaryDirectory()
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let entries = [creation("a", index: 7, second: 101), creation("b", index: 8, second: 100)]
    #expect(try await record(entries, in: directory) == ["a", "b"])
    #expect(try await record(entries + [creation("c", index: 9, second: 100)], in: directory) == ["a", "b", "c"])
    let later = [creation("d", index: 2, second: 1000), .skippedAhead]
    #expect(try await record(later, in: directory) == ["a", "b", "c", "d", "events-missed"])
  }

  @Test func `Failed backups and drills stay among the incidents after a success and a restart`() async throws {
    let directory = try APIFixture.temporaryDirectory()
    defer { try? FileManager.default.removeItem(atPath: directory) }
    var records = [BackupRecord("rows", at: "d")]
    for change in ["fail", "run", "fail", "succeed"] {
      var record = try #require(records.last)
      record.title = "backup of rows to nightly"
      switch change {
      case "fail": record.fail("cannot reach")
      case "run": record.isRunning = true
      default: record.succeed(at: Timestamp(seconds: 100))
      }
      records.append(record)
    }
    var drill = ClusterOperation(id: "o", .drill(Drill(destination: "nightly")), subject: "shop")
    drill.state = .failed
    let changes = zip(records, records.dropFirst()).map { StoreChange.backupRecord(old: $0, new: $1) }
    let event = StoreEvent(index: 1, at: Timestamp(seconds: 100), changes: changes + [.operation(old: nil, new: drill)])
    #expect(try await record([.applied(event)], in: directory).count == 3)

    let restarted = await EventLog(directory: directory, now: { Timestamp(seconds: 5000) })
    restarted.finish()
    await restarted.run()
    #expect(
      restarted.recentIncidents.map { "\($0.count) \($0.work)" } == [
        "2 backup of rows to nightly", "1 drill of stack shop",
      ])
  }
}
