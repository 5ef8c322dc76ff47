import ClusterModel
import GRPCCore
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit

extension VolumeFixture {
  fileprivate var trash: [String] {
    disks.state.withLockedValue { $0.trash.values.flatMap(\.values).map(\.content) }.sorted()
  }

  @discardableResult
  fileprivate func deleteData(force: Bool = false) async throws -> Warren_V1_DeleteVolumeResponse {
    try await client.deleteVolume(.with { $0.id = "data" }, force: force, .defaults)
  }

  @discardableResult
  fileprivate func undelete(replace: Bool = false) async throws -> Warren_V1_UndeleteVolumeResponse {
    var request = Warren_V1_UndeleteVolumeRequest()
    request.id = "data"
    request.replace = replace
    request.requestID = "undelete"
    return try await client.call { [request] in try await $0.undeleteVolume(request) }
  }

  /// The id of the operation that a call has started.
  fileprivate func started() async throws -> String {
    try await eventually("an operation") { view.operations.contains { !$0.isFinished } }
    return try #require(view.operations.first { !$0.isFinished }).id.rawValue
  }
}

/// Imports, deletions and undeletes of volumes.
@Suite(.timeLimit(.minutes(10))) struct AwaitedOperationTests {
  @Test func aCallThatWaitsForAnOperationEndsWithItOrAfterItsTime() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.store.update { try $0.put(ClusterOperation(id: "o1", .importVolume(), subject: "data")) }
      let early = try await fixture.client.operation("o1", wait: .milliseconds(10), .defaults)
      #expect(try !ClusterOperation(wire: early).isFinished)
      try await fixture.store.update { transaction in
        var operation = try transaction.view.findOperation("o1")
        operation.state = .failed
        try transaction.put(operation)
      }
      let late = try await fixture.client.operation("o1", wait: .seconds(3600), .defaults)
      #expect(try ClusterOperation(wire: late).state == .failed)
    }
  }

  @Test func aNewLeaderMarksAnUnstartedVolumeImportAsFailed() async throws {
    try await VolumeFixture.runLeading { fixture in
      try await fixture.store.update { try $0.put(ClusterOperation(id: "o1", .importVolume(), subject: "data")) }
      #expect(try await fixture.finished("o1").state == .failed)
      #expect(try fixture.place() == "n1: rows")
    }
  }

  @Test func theNextLeaderUnlocksTheVolumeOfAnInterruptedImport() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addUser()
      async let error = failure { try await fixture.importArchive("data", "new", replace: true) }
      let id = try await fixture.started()
      try await fixture.leading { try await eventually("the lock") { try fixture.place() == "n1: rows, locked" } }
      try await fixture.leading { try await fixture.finished(id) }
      #expect(await error?.code == .unavailable)
      #expect(try fixture.place() == "n1: rows")
    }
  }

  @Test(arguments: ["data", "other"])
  func theNextLeaderDeletesTheDataOfAnInterruptedImport(into name: String) async throws {
    try await VolumeFixture.run { fixture in
      async let error = failure { try await fixture.importArchive(name, "new", replace: true) }
      _ = try await fixture.finish(fixture.started(), changingLeaderAt: "imported")
      #expect(await error?.code == .unavailable)
      #expect(try fixture.place() == "n1: rows" && fixture.view.volumes.count == 1)
      #expect(fixture.allContents == ["rows"] && fixture.trash.isEmpty)
    }
  }

  @Test func aNewLeaderCompletesAVolumeImportInterruptedAfterTheNewDataTookEffect() async throws {
    try await VolumeFixture.run { fixture in
      async let call = fixture.importArchive("data", "new", replace: true)
      _ = try await fixture.finish(fixture.started(), changingLeaderAt: "delete")
      let notes = try await call
      #expect(notes.first?.hasSuffix("warren volume undelete id-data --replace") == true)
      #expect(try fixture.place() == "n1: new" && fixture.trash == ["rows"])
    }
  }

  @Test(arguments: [false, true]) func anImportIsUndoneWhenTheClientCancelsItsCall(whileStopping: Bool) async throws {
    try await VolumeFixture.runLeading { fixture in
      if whileStopping { try await fixture.addUser() }
      fixture.disks.change { $0.held = "imported" }
      let call = Task { try await fixture.importArchive("data", "new", replace: true) }
      let id = try await fixture.started()
      try await eventually("the lock") { try fixture.place() == "n1: rows, locked" }
      if !whileStopping { try await fixture.disks.awaitHeldCall() }
      call.cancel()
      #expect(try await fixture.finished(id).state == .cancelled)
      #expect(try fixture.place() == "n1: rows" && fixture.allContents == ["rows"])
    }
  }

  @Test func anImportCallEndsWhenItsManagerLosesTheLeadership() async throws {
    try await VolumeFixture.run { fixture in
      async let error = failure { try await fixture.importArchive("other", "new") }
      let id = try await fixture.started()
      try await eventually("the cancellation") {
        fixture.log.announceDeposition()
        return try fixture.view.findOperation(id).state == .cancelling
      }
      #expect(await error?.code == .unavailable)
    }
  }

  @Test func theNextLeaderFinishesAVolumeDeletion() async throws {
    try await VolumeFixture.run { fixture in
      async let call = fixture.deleteData()
      _ = try await fixture.finish(fixture.started(), changingLeaderAt: "delete")
      let answer = try await call
      #expect(answer.trashID == "id-data" && answer.notes.isEmpty)
      #expect(fixture.view.volumes.isEmpty && fixture.allContents.isEmpty && fixture.trash == ["rows"])
    }
  }

  @Test func aForcedVolumeDeletionDoesNotWaitForItsNode() async throws {
    try await VolumeFixture.runLeading { fixture in
      fixture.disks.change { $0.disconnected = ["n1"] }
      let answer = try await fixture.deleteData(force: true)
      #expect(answer.trashID.isEmpty && answer.notes.count == 1 && fixture.allContents == ["rows"])
    }
  }

  /// The replaced data goes to the trash although its task has not reported its stop yet.
  @Test(arguments: ["restore", "restored", "delete"])
  func theNextLeaderFinishesAnUndelete(interruptedAt step: String) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.leading { try await fixture.importArchive("data", "new", replace: true) }
      try await fixture.addUser()
      async let call = fixture.undelete(replace: true)
      _ = try await fixture.finish(fixture.started(), changingLeaderAt: step)
      let answer = try await call
      #expect(answer.volume.dataID == "id-data" && answer.notes.count == 1)
      #expect(try await fixture.undelete(replace: true) == answer, "a repeated request is not executed again")
      #expect(try fixture.place() == "n1: rows" && fixture.allContents == ["rows"] && fixture.trash == ["new"])
    }
  }

  @Test(arguments: [WarrenError.Code.alreadyExists, .cancelled])
  func aFailedOrCancelledUndeleteReturnsTheDataToTheTrash(code: WarrenError.Code) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.leading { try await fixture.deleteData() }
      async let error = failure { try await fixture.undelete() }
      let id = try await fixture.started()
      _ = try await fixture.finish(id, holding: "restored") {
        if code == .cancelled {
          _ = try await fixture.client.cancelOperation(id, .defaults)
        } else {
          try await fixture.importArchive("data", "new")
        }
      }
      #expect(await error?.code == code)
      #expect(fixture.trash == ["rows"] && !fixture.allContents.contains("rows"))
    }
  }

  @Test func volumeImportsPushNoOtherOperationOutOfTheHistory() async throws {
    try await VolumeFixture.runLeading { fixture in
      let move = try await fixture.client.startMove(ofVolume: "data", to: "n1", .defaults).id
      for number in 0..<Operations.mostFinished + 3 { try await fixture.importArchive("v\(number)", "new") }
      let listed = try await fixture.client.allOperations(.defaults).map(\.id)
      #expect(listed.contains(move) && listed.count == Operations.mostFinished + 2)
    }
  }
}
