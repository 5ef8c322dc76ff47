import ClusterModel
import Foundation
import TestKit
import Testing

@testable import VolumeStorage
@testable import Worker

/// Each test starts with a replica that equals the directory `earlier`, on a disk of 8 MiB.
@Suite(.serialized) struct ReplicaFaultTests {
  private struct Interruption: Error {}

  private let pair: ReplicationPair

  init() async throws {
    pair = try await ReplicationPair()
    try await pair.shell(
      "mkdir b; mount -t tmpfs -o size=8m b b; head -c 1M /dev/urandom >source/f; cp -a source earlier")
    try await pair.copy()
  }

  @Test(arguments: [false, true]) func anInterruptedReplicaTransferLeavesTheEarlierCopy(isRepeated: Bool) async throws {
    try await pair.shell("head -c 1M /dev/urandom >source/f; touch -r earlier/f source/f")
    await #expect(throws: Interruption.self) {
      try await pair.copy { done, total in if done == total { throw Interruption() } }
    }
    if isRepeated { try await pair.copy() }
    try await pair.expectPromotion(toEqual: isRepeated ? "source" : "earlier")
  }

  @Test func aStandbyWithAFullDiskKeepsItsEarlierCopyAndCanPromoteIt() async throws {
    try await pair.shell("head -c 9M /dev/urandom >source/f")
    await pair.expectFailure(.resourceExhausted, "on the receiving node: no room") { try await pair.copy() }
    try await pair.shell("cat /dev/zero >b/filler || true")
    try await pair.expectPromotion(toEqual: "earlier")
  }

  @Test func aStandbyWithoutRoomForASecondCopyReportsTheSpaceItNeeds() async throws {
    try await pair.shell("head -c 6M /dev/zero >b/filler")
    await pair.expectFailure(.resourceExhausted, "twice the size") { try await pair.copy() }
    try await pair.expectPromotion(toEqual: "earlier")
  }

  @Test(arguments: [false, true]) func missingDataOnThePrimaryDoesNotEmptyTheReplica(hasData: Bool) async throws {
    pair.plan.volumes[0].hasData = hasData
    try await pair.shell("rm -r source")
    await pair.expectFailure(.dataLoss, "mount") { try await pair.copy() }
    try await pair.expectPromotion(toEqual: "earlier")
  }

  @Test(arguments: ["epoch", "generation", "primary", "promotion"])
  func aStandbyRefusesDataFromAPrimaryWithOutdatedGroupSettings(_ change: String) async throws {
    let old = pair.plan
    switch change {
    case "epoch": pair.plan.group.epoch += 1
    case "generation": pair.plan.group.generation += 1
    case "primary": pair.plan.group.primary = "c"
    default: pair.plan.group.promotion = .init(operation: "o")
    }
    try await pair.assign(to: pair.b)
    pair.plan = old
    try await pair.shell("echo late >source/f")
    await pair.expectFailure(.unavailable, "the standby") { try await pair.copy() }
    await pair.expectFailure(.failedPrecondition, "no full copy") { try await pair.promote(epoch: 2) }
    try await pair.expectPromotion(toEqual: "earlier")
  }

  @Test func restoringAnOlderClusterStateTrashesAStandbyCopyMadeAfterALaterFailover() async throws {
    pair.plan.group.epoch = 0
    try await pair.assign(to: pair.a, pair.b)
    try await pair.shell("echo older >source/f")
    try await pair.copy()
    try await pair.shell("cmp earlier/f b/*.trash/data/f")
    #expect(await pair.replica?.epoch == 0)
  }

  @Test func anUnassignedStandbyCopyGoesToTheTrash() async throws {
    let running = Task { [replication = pair.b.replication] in await replication.run() }
    defer { running.cancel() }
    await pair.b.replication.take(.complete([]))
    try await eventually("it is retired") { pair.b.store.replicaGroups.isEmpty }
    #expect(await pair.b.directories.trash.list(withSizes: false).map(\.name) == ["rows-standby"])
    try await pair.shell("cmp earlier/f b/*.trash/data/f")
  }

  @Test(arguments: [
    "rm -r b/g.replica/incoming", "echo x >b/g.replica/manifest.json", "truncate -s 11 a/g.sent", "rm -r a/v.copy",
  ])
  func aFullCopyIsSentAgainWhenReplicationStateIsLost(_ damage: String) async throws {
    try await pair.shell(damage)
    #expect(try await pair.copy().changedBytes == 1 << 20)
    try await pair.expectPromotion()
  }

  @Test(arguments: ["v", "renewed"]) func recreatingTheSourceTrashesTheOldStandbyCopy(dataID: String) async throws {
    try await pair.shell("rm -r source; mkdir source")
    pair.plan.volumes[0].dataID = dataID
    try await pair.assign(to: pair.a, pair.b)
    try await pair.copy()
    try await pair.copy()
    #expect(await pair.b.directories.trash.list(withSizes: false).map(\.name) == ["rows-standby"])
    try await pair.shell("cmp earlier/f b/*.trash/data/f")
    #expect(await pair.replica?.dataIDs == [dataID])
  }

  @Test func aStandbyWithNoCopyOfAVolumeCanBePromotedOnlyDuringAFailover() async throws {
    let volumes = ["v": VolumeCopy(dataID: "new", name: "rows"), "w": VolumeCopy(dataID: "empty", name: "cache")]
    let promotion = ReplicaPromotion(group: "g", epoch: 1, volumes: volumes)
    await pair.expectFailure(.failedPrecondition, "no full copy") {
      _ = try await pair.b.replication.promoteReplica(promotion)
    }
    pair.plan.group.promotion = .init(operation: "o")
    try await pair.assign(to: pair.b)
    _ = try await pair.b.replication.promoteReplica(promotion)
    #expect(try await pair.shell("cmp earlier/f b/new/data/f; ls -A b/empty/data") == "")
  }

  @Test func promotingOnlySomeVolumesOfAStandbyMovesTheOtherCopiesToTheTrash() async throws {
    try await pair.shell("mkdir second; echo kept >second/f")
    var second = ClusterVolume(id: "w", path: "\(pair.base)/second", on: "a")
    second.name = "wal"
    pair.plan.volumes.append(second)
    try await pair.assign(to: pair.a, pair.b)
    try await pair.copy()
    try await pair.promote()
    try await pair.expectPromotion()
    await pair.b.replication.leave()
    #expect(try await pair.shell("cat b/*.trash/data/f") == "kept\n")
  }

  @Test func replicatingAfterAPromotionLeavesNothingInTheTrash() async throws {
    try await pair.promote()
    try await pair.copy()
    await pair.b.replication.leave()
    #expect(try await pair.shell("ls b") == "new\n")
  }

  @Test func aStandbyWhoseFilesRevertedToAnOlderStateIsResynchronizedWithThePrimary() async throws {
    try await pair.shell("cp -a b/g.replica saved; head -c 1M /dev/urandom >source/f; touch -r earlier/f source/f")
    try await pair.copy()
    try await pair.shell("rm -r b/g.replica; mv saved b/g.replica")
    try await pair.copy()
    try await pair.expectPromotion()
  }

  /// The manifest is a fixture of format 1, as a crash in a promotion leaves it.
  @Test(arguments: ["true", "mkdir new.staged; mv incoming/v/data new.staged", "mv incoming/v ../new"])
  func anInterruptedReplicaPromotionIsFinishedAndCanBeRepeated(_ steps: String) async throws {
    let manifest = """
      {"version":1,"token":5,"targets":{"v":{"dataID":"new","record":{"version":1,"name":"rows"}}},
      "copy":{"trees":["incoming"],"files":[],"confirmedAt":{"boot":"x","uptimeNanoseconds":1,"dateNanoseconds":2},
      "contents":{"epoch":1,"generation":9,"isFenced":true,"isTemporary":false,
      "members":{"v":{"name":"rows","baseName":"data","sizeBytes":7}}}}}
      """
    try await pair.shell("cd b/g.replica; echo '\(manifest)' >manifest.json; \(steps)")
    let replica = try await pair.promote()
    #expect(replica.generation == 9)
    #expect(replica.isAgeEstimated)
    #expect(await pair.replica == nil)
    try await pair.expectPromotion(toEqual: "earlier")
  }

  @Test func aLocalVolumeCopyIsNotReusedWhileInUseAndNotRemovedWhilePinned() async throws {
    let store = CopyStore(directories: pair.a.directories)
    let original = try await store.locate("v", name: "rows", hostPath: "\(pair.base)/source")
    let during = try await store.withCopy(of: ["v": original]) {
      try await $0()
    } _: { _ in
      try await store.idleCopyIDs(for: ["v", "w"], waitingAtMost: .zero)
    }
    #expect(during == ["v": "v-second", "w": "w"])
    store.pin(["v"])
    try await store.removeIdle { _ in false }
    try await pair.shell("test -d a/v.copy")
    #expect(!store.willFreeRoom)
  }
}
