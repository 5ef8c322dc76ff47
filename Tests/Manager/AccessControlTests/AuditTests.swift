import ClusterModel
import TestKit
import Testing

@testable import AccessControl
@testable import ClusterStore
@testable import ManagerTestKit

@Suite struct AuditTests {
  private let store = ClusterStore(now: { .epoch })
  private let log: InstantLog

  init() async throws {
    log = InstantLog(store: store)
    try await store.update { try $0.put(Cluster(id: "c")) }
  }

  private func createNetwork() async throws {
    let record = AuditRecord(id: "r", caller: "alice", action: "network create")
    let call = AuditedCall(record, recordsChanges: true, deployer: nil, store: store, logger: APIFixture.logger)
    try await ClusterStore.$reviewer.withValue(call) {
      try await store.update { try $0.put(ClusterNetwork(id: "n", name: "back")) }
    }
    await call.end(nil)
  }

  @Test func aChangeAndItsAuditRecordAreOneRaftEntry() async throws {
    let before = store.view.index
    try await createNetwork()
    #expect(store.view.index == before + 1 && store.view.network(named: "back") != nil)
    #expect(store.view.auditRecords.map(\.caller) == ["alice"])
  }

  @Test func aChangeThatIsNotStoredLeavesNoAuditRecord() async throws {
    log.fail(with: WarrenError(.resourceExhausted, "the disk is full"))
    await #expect(throws: WarrenError.self) { try await createNetwork() }
    #expect(store.view.auditRecords.isEmpty)
  }

  @Test func callsProceedWhenAuditWritesFailAndTheGapIsRecordedLater() async throws {
    let clock = ManualClock()
    let gap = AuditGap(node: "m1", store: store, clock: clock)
    log.fail(with: WarrenError(.resourceExhausted, "the disk is full"))
    for id in ["a", "b"] {
      let record = AuditRecord(id: Identifier(id), caller: "alice", action: "exec")
      let call = AuditedCall(
        record, recordsChanges: true, deployer: nil, gap: gap, store: store, logger: APIFixture.logger)
      await call.begin()
      await call.end(nil)
    }
    log.fail(with: nil)
    while store.view.auditRecords.isEmpty {
      clock.advance(by: .seconds(5))
      await Task.yield()
    }
    #expect(
      store.view.auditRecords.map { [$0.caller, $0.action, $0.object] } == [["node/m1", "audit gap", "2 calls"]])
  }

  @Test func theAuditLogHasSeparateSizeLimitsForAllowedAndRefusedCalls() async throws {
    for (result, count) in [(AuditRecord.Result.ok, AuditRecord.mostKept + 100), (.denied, AuditRecord.mostKept)] {
      for first in stride(from: 0, to: count, by: 100) {
        try await store.update { transaction in
          for number in first..<first + 100 {
            var record = AuditRecord(id: Identifier("\(result)\(number)"), caller: "eve", action: "deploy")
            record.result = result
            try transaction.put(record)
          }
        }
      }
    }
    let records = store.view.auditRecords
    #expect(records.count { $0.result == .ok } == AuditRecord.mostKept)
    #expect(records.count { $0.result == .denied } == AuditRecord.mostRefusals)
    #expect(records["ok99"] == nil && records["ok100"] != nil)
  }

  @Test func aCallThatBeginsARolloutIsOnlyAccepted() async throws {
    try await createNetwork()
    let record = AuditRecord(id: "s", caller: "alice", action: "service create")
    let call = AuditedCall(record, recordsChanges: true, deployer: nil, store: store, logger: APIFixture.logger)
    try await ClusterStore.$reviewer.withValue(call) {
      try await store.update { try $0.put(ClusterService(id: "web", spec: APIFixture.spec("web"))) }
    }
    await call.end(nil)
    #expect(store.view.auditRecords.filter(\.isAccepted).map(\.action) == ["service create"])
  }

  @Test func aCallThatReportsAFailureInItsAnswerIsRecordedAsFailed() async throws {
    let record = AuditRecord(id: "b", caller: "alice", action: "backup run")
    let call = AuditedCall(record, recordsChanges: true, deployer: nil, store: store, logger: APIFixture.logger)
    await call.begin()
    call.noteFailure()
    await call.end(nil)
    #expect(store.view.auditRecords.map(\.result) == [.failed])
  }
}
