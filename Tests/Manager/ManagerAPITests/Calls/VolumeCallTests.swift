import ClusterModel
import Foundation
import GRPCCore
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit

extension VolumeFixture {
  fileprivate func create(_ name: String, on node: String = "", request id: String = "") async throws -> String {
    var request = Warren_V1_CreateVolumeRequest()
    request.name = name
    request.nodeID = node
    request.requestID = id
    return try await client.call { [request] in try await $0.createVolume(request) }.volume.id
  }

  fileprivate func delete(_ id: String, force: Bool = false) async throws {
    try await client.deleteVolume(.with { $0.id = id }, force: force, .defaults)
  }

  @discardableResult
  func importArchive(_ name: String, _ content: String, replace: Bool = false, isWhole: Bool = true)
    async throws -> [String]
  {
    var request = Warren_V1_ImportVolumeRequest()
    request.name = name
    request.replace = replace
    request.chunk = Data(content.utf8)
    request.end = isWhole
    return try await client.stream { [request] in try await $0.importVolume { try await $0.write(request) } }.notes
  }
}

@Suite(.timeLimit(.minutes(10))) struct VolumeCallTests {
  @Test func creatingAVolumeChecksItsNameAndNodeAndIsIdempotent() async throws {
    try await VolumeFixture.run { fixture in
      let id = try await fixture.create("new", on: "n2", request: "r1")
      #expect(try await fixture.create("new", on: "n2", request: "r1") == id)
      #expect(fixture.view.volume(named: "new")?.nodeID == "n2")
      #expect(await failure { _ = try await fixture.create("NEW") }?.code == .alreadyExists)
      #expect(await failure { _ = try await fixture.create("a b") }?.code == .invalidArgument)
      try await fixture.setDown("n3")
      #expect(await failure { _ = try await fixture.create("far", on: "n3") }?.code == .failedPrecondition)
    }
  }

  @Test func theVolumeListShowsUsersSizesAndMissingOrUnknownData() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addUser()
      try await fixture.addVolume("lost", "x", on: "n2")
      try await fixture.setDown("n3")
      fixture.disks.change { $0.directories["n2"] = ["stray": .init(name: "old", content: "y")] }
      let list = try await fixture.client.allVolumes(sizes: true, .defaults)
      #expect(list.volumes.map(\.name) == ["data", "lost", "old"] && list.notes == ["node n3 did not answer"])
      #expect(
        list.volumes.map(\.missing) == [false, true, false] && list.volumes.map(\.unknown) == [false, false, true])
      let data = try await fixture.client.volume("data", .defaults)
      #expect(data.services == ["db"] && data.sizeBytes == 4)
    }
  }

  @Test func aVolumeThatIsInUseOrUnreachableIsNotDeleted() async throws {
    try await VolumeFixture.runLeading { fixture in
      try await fixture.addUser()
      try await fixture.addVolume("near", "a", on: "n2")
      try await fixture.addVolume("far", "b", on: "n3")
      try await fixture.setDown("n3")
      for name in ["data", "far"] {
        #expect(await failure { try await fixture.delete(name) }?.code == .failedPrecondition)
      }
      try await fixture.delete("near")
      try await fixture.delete("far", force: true)
      #expect(fixture.view.volumes.map(\.name) == ["data"] && fixture.allContents == ["b", "rows"])
    }
  }

  @Test func givingUpAVolumeLeavesItsDataOnDiskSoThatItCanBeReattached() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addUser()
      _ = try await fixture.client.call { try await $0.releaseVolume(.with { $0.id = "data" }) }
      try await fixture.stopUser()
      #expect(fixture.view.volume(named: "data")?.nodeID == nil && fixture.allContents == ["rows"])
      _ = try await fixture.client.call { try await $0.adoptVolume(.with { $0.id = "id-data" }) }
      #expect(try fixture.place() == "n1: rows")
    }
  }

  @Test func aVolumeImportOverwritesDataOnlyWithTheReplaceFlagAndACompleteArchive() async throws {
    try await VolumeFixture.runLeading { fixture in
      let unasked = await failure { try await fixture.importArchive("data", "new") }
      #expect(unasked?.code == .alreadyExists)
      let cut = await failure { try await fixture.importArchive("data", "ne", replace: true, isWhole: false) }
      #expect(cut?.code == .invalidArgument)
      #expect(try fixture.place() == "n1: rows")
      try await fixture.importArchive("data", "new", replace: true)
      try await fixture.importArchive("other", "more")
      #expect(try fixture.place() == "n1: new" && fixture.allContents == ["more", "new"])
      #expect(try await fixture.export(stop: false) == "new")
    }
  }

  @Test func callsThatWouldStopOrLoseDataOnAnOutdatedNodeAreRefusedFirst() async throws {
    try await VolumeFixture.runLeading { fixture in
      try await fixture.store.update { transaction in
        var node = try transaction.view.findNode("n1")
        node.description.featureLevel = .outdated
        try transaction.put(node)
      }
      let refusals = [
        await failure { try await fixture.importArchive("data", "new", replace: true) },
        await failure { _ = try await fixture.export(stop: true) },
        await failure { _ = try await fixture.client.call { try await $0.deleteVolume(.with { $0.id = "data" }) } },
      ]
      #expect(refusals.allSatisfy { $0?.message.contains("node n1 runs a release older") == true })
      #expect(try fixture.place() == "n1: rows" && fixture.view.operations.isEmpty)
    }
  }
}

@Suite struct VolumeTrashCallTests {
  @Test func deletingOldDataFromTheTrashKeepsTheCurrentDataOfTheVolume() async throws {
    try await VolumeFixture.runLeading { fixture in
      try await fixture.importArchive("data", "new", replace: true)
      let trashed = try #require(try await fixture.client.deletedVolumes(.defaults).volumes.first)
      _ = try await fixture.client.deleteVolume(trashed, now: true, .defaults)
      #expect(try await fixture.client.deletedVolumes(.defaults).volumes.isEmpty)
      #expect(try fixture.place() == "n1: new")
    }
  }

  @Test func undeletingAVolumeOverwritesCurrentDataOnlyWithTheReplaceFlag() async throws {
    try await VolumeFixture.runLeading { fixture in
      try await fixture.importArchive("data", "new", replace: true)
      @Sendable func undelete(replace: Bool) async throws {
        var request = Warren_V1_UndeleteVolumeRequest()
        request.id = "data"
        request.replace = replace
        _ = try await fixture.client.call { [request] in try await $0.undeleteVolume(request) }
      }
      let refusal = await #expect(throws: WarrenError.self) { try await undelete(replace: false) }
      #expect(refusal?.code == .alreadyExists)
      try await undelete(replace: true)
      #expect(try fixture.place() == "n1: rows")
      #expect(fixture.disks.state.withLockedValue { $0.trash["n1"]?.values.map(\.content) } == ["new"])
    }
  }
}
