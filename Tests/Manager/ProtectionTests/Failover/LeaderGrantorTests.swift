import ClusterModel
import TestKit
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Protection

struct LeaderGrantorTests {
  private let store: ClusterStore
  private let log: MemoryLog
  private let request = LeaseRequest.lease(group: "g", epoch: 1)

  init() async throws {
    let store = ClusterStore { Timestamp(seconds: 1) }
    self.store = store
    log = MemoryLog(store)
    try await store.update { try $0.put(StandbyGroup(id: "g", primary: "n1")) }
  }

  @Test func theLeaderGrantsALeaseOnlyToThePrimaryAndDoesNotStoreIt() async throws {
    let clock = ManualClock()
    let grantor = LeaderGrantor(store: store, clock: clock) {}
    clock.advance(by: .seconds(20))
    #expect(try await grantor.answer([request], of: "n2") == [.refused])
    #expect(await grantor.status(of: "g").remaining == .zero)
    let others: [LeaseRequest] = [
      .lease(group: "g", epoch: 0), .lease(group: "other", epoch: 1), .release(task: "gone", dataID: "d"),
    ]
    let answers = try await grantor.answer([request] + others, of: "n1")
    #expect(answers == [.granted, .superseded, .refused, .superseded])
    #expect(await grantor.status(of: "g").remaining == .seconds(13))
    #expect(log.commands.count == 1)
  }

  @Test func aLeaseIsRefusedIfAStandbyPromotionCommitsWhileTheLeaderConfirmsItsLeadership() async throws {
    let grantor = LeaderGrantor(store: store) { [store] in
      try await store.update { transaction in
        guard var group = transaction.view.standbyGroups["g"] else { return }
        group.promotion = StandbyGroup.Promotion(operation: "o")
        try transaction.put(group)
      }
    }
    #expect(try await grantor.answer([request], of: "n1") == [.refused])
    #expect(await grantor.status(of: "g").revokedFor == "o")
  }

  @Test func aDeposedLeaderGrantsNoLease() async {
    let grantor = LeaderGrantor(store: store) { throw WarrenError(.unavailable, "deposed") }
    await #expect(throws: WarrenError.self) { try await grantor.answer([request], of: "n1") }
  }
}
