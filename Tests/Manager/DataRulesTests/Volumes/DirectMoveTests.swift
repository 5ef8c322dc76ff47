import ClusterModel
import GRPCCore
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerTestKit

@Suite(.timeLimit(.minutes(10))) struct DirectMoveTests {
  @Test func aNodeToNodeVolumeMoveStopsServicesOnlyForTheFinalSync() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.connectNodes()
      try await fixture.addUser()
      fixture.disks.change { $0.importError = WarrenError(.internalError, "it passed through the leader") }
      let id = try await fixture.client.startMove(ofVolume: "data", to: "n2", .defaults).id
      _ = try await fixture.finish(id, holding: "sync") {
        #expect(fixture.view.task("t1")?.desiredState == .running)
        fixture.disks.change { $0.held = nil }
        try await eventually("the lock") { fixture.view.operation(OperationID(id))?.step == .stopping }
        fixture.write("last rows")
        try await fixture.stopUser()
      }
      #expect(try fixture.place() == "n2: last rows" && fixture.view.standbyGroups.count == 0)
    }
  }

  @Test func aNodeToNodeVolumeMoveWaitsForAOneOffTaskThatStartsDuringTheCopy() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.connectNodes()
      try await fixture.addUser()
      let id = try await fixture.client.startMove(ofVolume: "data", to: "n2", .defaults).id
      _ = try await fixture.finish(id, holding: "sync") {
        var task = try #require(fixture.view.task("t1"))
        task.run = TaskRun()
        try await fixture.store.update { try $0.put(task) }
        fixture.disks.change { $0.held = nil }
        try await fixture.advance { fixture.activity.progress(of: OperationID(id))?.step == "waiting for a run of db" }
        task = try #require(fixture.view.task("t1"))
        task.status.state = .complete
        try await fixture.store.update { try $0.put(task) }
      }
      #expect(try fixture.place() == "n2: rows")
    }
  }

  @Test(arguments: ["sync", "final sync", "promote"])
  func aNodeToNodeVolumeMoveCompletesAfterALeaderChange(at call: String) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.connectNodes()
      let id = try await fixture.client.startMove(ofVolume: "data", to: "n2", .defaults).id
      _ = try await fixture.finish(id, changingLeaderAt: call)
      #expect(try fixture.place() == "n2: rows" && fixture.allContents == ["rows"])
      #expect(fixture.view.standbyGroups.count == 0)
    }
  }

  @Test(arguments: [WarrenError.Code.unavailable, .unimplemented, .resourceExhausted])
  func aMoveFallsBackToCopyingThroughTheLeaderUnlessTheDiskIsFull(code: WarrenError.Code) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.connectNodes()
      fixture.disks.change { $0.syncError = WarrenError(code, "no") }
      let id = try await fixture.client.startMove(ofVolume: "data", to: "n2", .defaults).id
      try await fixture.leading { try await fixture.finished(id) }
      #expect(try fixture.place() == (code == .resourceExhausted ? "n1: rows" : "n2: rows"))
      #expect(fixture.view.standbyGroups.count == 0)
    }
  }

  @Test(arguments: [["", "n2", "n1"], ["n3", "n3", "n2"]])
  func aMoveGivesTheStandbyGroupANewPrimaryAndEpoch(nodes: [String]) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      let id = try await fixture.client.startMove(ofVolume: "data", to: nodes[0], .defaults).id
      try await fixture.leading { try await fixture.finished(id) }
      #expect(try fixture.place() == "\(nodes[1]): newer rows")
      #expect(fixture.group?.epoch == 2 && fixture.group?.standbyNode == NodeID(nodes[2]))
    }
  }
}
