import ClusterModel
import GRPCCore
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit

extension VolumeFixture {
  fileprivate func startMove(to node: String = "n2") async throws -> String {
    try await client.startMove(ofVolume: "data", to: node, .defaults).id
  }

  fileprivate func startDrain() async throws -> String {
    try await client.startDrain(ofNode: "n1", grace: .seconds(60), .defaults).id
  }
}

/// Stored moves, drains and exports.
@Suite(.timeLimit(.minutes(10))) struct VolumeOperationTests {
  @Test func aMoveStopsTheServiceAndIncludesItsOtherVolumes() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("logs", "lines")
      try await fixture.addUser(of: ["data", "logs"])
      let id = try await fixture.startMove()
      try await fixture.leading {
        try await eventually("the lock") { fixture.view.operation(OperationID(id))?.step == .stopping }
        #expect(fixture.disks.contents(on: "n2").isEmpty, "nothing is copied while the task runs")
        #expect(try await fixture.client.startMove(ofVolume: "logs", to: "", .defaults).id == id)
        #expect(await failure { _ = try await fixture.startMove(to: "n3") }?.code == .failedPrecondition)
        try await fixture.stopUser()
        let findings = try await fixture.finished(id).findings
        #expect(findings.summary == ["kept volume data", "kept volume logs", "moved volume data", "moved volume logs"])
        #expect(findings.filter { $0.kind == .kept }.allSatisfy { $0.text.contains("is in the trash") })
      }
      #expect(try fixture.place() == "n2: rows" && fixture.place(of: "logs") == "n2: lines")
      #expect(fixture.disks.contents(on: "n1").isEmpty)
    }
  }

  @Test(arguments: ["export", "checksum", "delete"]) func theNextLeaderFinishesAMove(interruptedAt call: String)
    async throws
  {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = call }
      let id = try await fixture.startMove()
      try await fixture.leading { try await fixture.disks.awaitHeldCall() }
      fixture.disks.change { $0.held = nil }
      #expect(try await fixture.leading { try await fixture.finished(id) }.state == .succeeded)
      #expect(try fixture.place() == "n2: rows" && fixture.allContents == ["rows"])
    }
  }

  @Test(arguments: ["export", "checksum"]) func aCancelledMoveIsUndone(at call: String) async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = call }
      let id = try await fixture.startMove()
      try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        _ = try await fixture.client.cancelOperation(id, .defaults)
        #expect(try await fixture.finished(id).state == .cancelled)
      }
      #expect(try fixture.place() == "n1: rows" && fixture.allContents == ["rows"])
    }
  }

  @Test func cancellingAMoveHasNoEffectOnceTheVolumeIsOnTheNewNode() async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = "delete" }
      let id = try await fixture.startMove()
      try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        _ = try await fixture.client.cancelOperation(id, .defaults)
        fixture.disks.change { $0.held = nil }
        #expect(try await fixture.finished(id).state == .succeeded)
      }
      #expect(try fixture.place() == "n2: rows" && fixture.allContents == ["rows"])
    }
  }

  @Test func aVolumeMoveFailsIfTheCopyIsCorrupt() async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.corruptsImports = true }
      let id = try await fixture.startMove()
      #expect(try await fixture.leading { try await fixture.finished(id) }.failure?.code == .dataLoss)
      #expect(try fixture.place() == "n1: rows" && fixture.allContents == ["rows"])
    }
  }

  @Test(arguments: ["", "n2"]) func aVolumeMoveIsReroutedOrUndoneIfItsTargetGoesDown(requested: String) async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = "checksum" }
      let id = try await fixture.startMove(to: requested)
      let operation = try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        try await fixture.setDown("n2")
        fixture.disks.change { $0.held = nil }
        return try await fixture.finished(id)
      }
      #expect(operation.state == (requested.isEmpty ? .succeeded : .failed))
      #expect(try fixture.place() == (requested.isEmpty ? "n3: rows" : "n1: rows"))
      #expect(operation.findings.filter { $0.kind == .dataLeft }.map(\.node) == ["n2"])
    }
  }

  @Test func aMoveChoosesAnotherTargetIfTheFirstIsDrainedDuringTheCopy() async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = "checksum" }
      let move = try await fixture.startMove(to: "")
      try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        let drain = try await fixture.client.startDrain(ofNode: "n2", grace: .zero, .defaults).id
        fixture.disks.change { $0.held = nil }
        for id in [drain, move] { #expect(try await fixture.finished(id).state == .succeeded) }
      }
      #expect(try fixture.place() == "n3: rows" && fixture.allContents == ["rows"])
    }
  }

  @Test(arguments: [false, true])
  func aMoveIsPlannedAgainIfANewServiceMountsTheVolumeDuringTheCopy(mayFollow: Bool) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("extra", "more")
      fixture.disks.change { $0.held = "checksum" }
      let id = try await fixture.startMove()
      let operation = try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        var spec = APIFixture.spec("db")
        spec.task.container.mounts = ["data", "extra"].map { Mount(kind: .volume, source: $0, target: "/\($0)") }
        spec.task.placement.constraints = mayFollow ? [] : ["node.id!=n2"]
        _ = try await fixture.client.createService(spec)
        fixture.disks.change { $0.held = nil }
        return try await fixture.finished(id)
      }
      #expect(operation.state == (mayFollow ? .succeeded : .failed))
      #expect(
        fixture.disks.contents(on: mayFollow ? "n2" : "n1") == ["more", "rows"] && fixture.allContents.count == 2)
    }
  }

  @Test func aMoveFailsAfterItsLastAllowedAttempt() async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.importError = ConnectedWorkers.lost("n2") }
      let id = try await fixture.startMove()
      let operation = try await fixture.leading { try await fixture.finished(id) }
      #expect(operation.state == .failed && operation.attempts == VolumeMover.mostAttempts)
      #expect(try fixture.place() == "n1: rows")
    }
  }

  @Test func aMoveFromANodeThatIsDownIsRefused() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.setDown("n1")
      #expect(await failure { _ = try await fixture.startMove() }?.code == .failedPrecondition)
      #expect(fixture.view.operations.isEmpty)
    }
  }

  @Test func aDrainFirstMovesTheNodesMovableVolumes() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("bound", "stays")
      try await fixture.addUser(of: ["bound"], constraints: ["node.id==n1"])
      fixture.disks.change { $0.held = "checksum" }
      let id = try await fixture.startDrain()
      try await fixture.leading { try await fixture.disks.awaitHeldCall() }
      #expect(try await fixture.startDrain() == id && fixture.view.node("n1")?.availability == .active)
      try await fixture.addVolume("late", "new")
      try await fixture.addVolume("far", "x", on: "n3")
      let refusal = await failure { _ = try await fixture.client.startMove(ofVolume: "far", to: "n1", .defaults) }
      #expect(refusal?.message.contains("n1 is draining") == true)

      fixture.disks.change { $0.held = nil }
      let operation = try await fixture.leading { try await fixture.finished(id) }
      let findings = operation.findings.filter { !$0.text.contains("is in the trash") }
      #expect(findings.summary == ["kept volume bound", "moved volume data", "moved volume late"])
      #expect(fixture.view.node("n1")?.availability == .drain && fixture.disks.contents(on: "n1") == ["stays"])
    }
  }

  @Test func activatingTheNodeCancelsItsDrain() async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = "checksum" }
      let id = try await fixture.startDrain()
      try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        var request = Warren_V1_UpdateNodeRequest()
        request.id = "n1"
        request.availability = .active
        _ = try await fixture.client.call { [request] in try await $0.updateNode(request) }
        #expect(try await fixture.finished(id).state == .cancelled)
      }
      #expect(try fixture.view.node("n1")?.availability == .active && fixture.place() == "n1: rows")
    }
  }

  @Test func anExportUnlocksItsVolumeBeforeItReturns() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addUser()
      try await fixture.leading {
        async let archive = fixture.export(stop: true)
        try await fixture.stopUser()
        try await eventually("the end of the read") { !fixture.activity.hasLeases(on: "data") }
        let id = try #require(fixture.view.operations.first).id
        #expect(try await fixture.finished(id.rawValue).state == .succeeded)
        #expect(try await archive == "rows" && fixture.place() == "n1: rows")
      }
    }
  }

  @Test func aStalledExportUnlocksItsVolumeAndFails() async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = "export" }
      try await fixture.leading {
        async let error = failure { _ = try await fixture.export(stop: true) }
        try await fixture.disks.awaitHeldCall()
        #expect(try fixture.place() == "n1: rows, locked")
        try await fixture.advance { fixture.clock.now.offset >= .seconds(40) }
        _ = try await fixture.client.call { try await $0.renewExport(.with { $0.leaseID = "lease" }) }
        try await fixture.advance { try fixture.place() == "n1: rows" }
        #expect(fixture.clock.now.offset >= .seconds(39) + ExportStop.leaseDuration)
        fixture.disks.change { $0.held = nil }
        #expect(await error?.code == .deadlineExceeded)
      }
    }
  }

  @Test func aLeaderChangeAbortsAVolumeExportAndUnlocksTheVolume() async throws {
    try await VolumeFixture.run { fixture in
      fixture.disks.change { $0.held = "export" }
      async let error = failure { _ = try await fixture.export(stop: true) }
      try await fixture.leading { try await fixture.disks.awaitHeldCall() }
      let id = try #require(fixture.view.operations.first).id
      #expect(try await fixture.leading { try await fixture.finished(id.rawValue) }.state == .failed)
      fixture.disks.change { $0.held = nil }
      #expect(await error != nil, "an archive that was read while the users ran is not reported as good")
      #expect(try fixture.place() == "n1: rows")
    }
  }
}
