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
}
