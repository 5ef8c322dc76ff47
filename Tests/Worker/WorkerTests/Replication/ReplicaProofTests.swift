import ClusterModel
import Foundation
import TestKit
import Testing

@testable import VolumeStorage
@testable import Worker

/// Each test starts with a settled replica that equals the directory `source`, in both of its trees.
@Suite(.serialized) struct ReplicaProofTests {
  private static let incoming = "b/g.replica/incoming/v/data"
  private static let spare = "b/g.replica/spare/v/data"

  private let pair: ReplicationPair

  init() async throws {
    pair = try await ReplicationPair()
    try await pair.shell(
      """
      mkdir source/d; head -c 600K /dev/urandom >source/d/f; echo row >source/g; ln -s g source/link
      truncate -s 10M source/sparse; cp -a source earlier
      """)
    try await pair.copy()
    // Wait until the files are 2 s old. Each pass compares newer files by content, and would repair them unnoticed.
    try await Task.sleep(for: .milliseconds(2100))
    try await pair.shell("echo new >source/h")
    try await pair.settle()
  }

  /// A shell command that changes one bit of a file, and keeps its size and mtime.
  private static func flip(_ file: String) -> String {
    """
    python3 -Sc 'import os, sys
    name = sys.argv[1]; before = os.stat(name)
    with open(name, "r+b") as f: f.seek(300000); byte = f.read(1)[0]; f.seek(300000); f.write(bytes([byte ^ 1]))
    os.utime(name, ns=(before.st_atime_ns, before.st_mtime_ns))' \(file)
    """
  }

  private func expectEqualData(in directory: String, at location: SourceLocation = #_sourceLocation) async throws {
    let script = "diff -r --no-dereference -x sparse source \(directory); stat -c %a \(directory)/g"
    #expect(try await pair.shell(script) == "644\n", sourceLocation: location)
  }

  @Test func aReplicaThatEqualsItsSourcePassesVerification() async throws {
    #expect(await pair.status?.verification.verifiedAt == nil)
    #expect(try await pair.verify() == [])
    #expect(await pair.status?.verification.verifiedAt != nil)
  }

  @Test(arguments: [
    (flip("a/v.copy/data/d/f"), "rows/d/f"), (flip("\(incoming)/d/f"), "rows/d/f"), (flip("\(spare)/d/f"), "rows/d/f"),
    ("rm \(incoming)/d/f", "rows/d/f"), ("touch \(incoming)/d/extra", "rows/d"), ("chmod 600 \(incoming)/g", "rows/g"),
    ("ln -sfn d \(incoming)/link", "rows/link"),
  ])
  func verifyingAReplicaReportsAndRepairsADamagedFile(_ damage: String, _ name: String) async throws {
    try await pair.shell(damage)
    #expect(try await pair.verify().contains(name))
    #expect(await pair.status?.verification.verifiedAt == nil)
    #expect(try await pair.verify() == [])
    try await expectEqualData(in: Self.spare)
    try await pair.promote()
    try await expectEqualData(in: "b/new/data")
  }

  @Test func aCorruptStagingCopyOnThePrimaryDoesNotOverwriteTheStandbysData() async throws {
    try await pair.shell(Self.flip("a/v.copy/data/d/f"))
    let difference = await #expect(throws: ReplicaCheck.Difference.self) { try await pair.copy() }
    #expect(difference?.names == ["rows/d/f"])
    try await pair.promote()
    try await expectEqualData(in: "b/new/data")
  }

  @Test func corruptionInTheStandbysSecondCopyIsDetectedAndRepaired() async throws {
    try await pair.shell("echo later >source/g; chmod 644 source/g")
    try await pair.copy()
    try await pair.shell(Self.flip("\(Self.spare)/d/f"))
    await pair.expectFailure(.failedPrecondition, "differs between the standby's two trees") { try await pair.copy() }
    try await pair.copy()
    try await expectEqualData(in: Self.spare)
  }

  /// Sends a large file twice, so that the standby has notes of the blocks that the last transfer changed.
  private func changeLargeFileTwice() async throws {
    try await pair.shell("head -c 9000001 /dev/urandom >source/big")
    try await pair.copy()
    // The spare tree's index has only files that are 2 s old.
    try await Task.sleep(for: .milliseconds(2100))
    try await pair.shell("printf ab | dd of=source/big bs=1 seek=5000000 conv=notrunc")
    try await pair.copy()
  }

  @Test func bothCopiesOnTheStandbyFollowEditsAndResizesOfALargeFile() async throws {
    try await changeLargeFileTwice()
    let changes = ["printf cd | dd of=big bs=1 seek=9000000 conv=notrunc", "truncate -s 8500000 big", "cat d/f >>big"]
    for change in changes {
      try await pair.shell("cd source; cp big ../before; \(change)")
      try await pair.copy()
      try await pair.shell("cmp source/big \(Self.incoming)/big; cmp before \(Self.spare)/big")
    }
  }

  @Test func corruptionInTheStandbysSecondCopyIsDetectedEvenInBlocksThatWereNotResent() async throws {
    try await changeLargeFileTwice()
    try await pair.shell(Self.flip("\(Self.spare)/big"))
    await pair.expectFailure(.failedPrecondition, "differs between the standby's two trees") { try await pair.copy() }
    try await pair.copy()
    try await expectEqualData(in: Self.spare)
  }

  @Test func replicationSkipsRestoreDirectoriesButNotUserFilesWithSimilarNames() async throws {
    try await pair.shell("echo mine >source/.warren-restore-1; mkdir source/.warren-restore-\(VolumeID.random())")
    try await pair.copy()
    #expect(try await pair.shell("cat \(Self.incoming)/.warren-restore-*") == "mine\n")
  }

  @Test func recreatingAVolumeDirectoryMovesTheOldStandbyCopyToTheTrash() async throws {
    try await pair.shell("mkdir a/own; cp -a source/d a/own/data")
    pair.plan.volumes[0].path = ""
    pair.plan.volumes[0].dataID = "own"
    try await pair.assign(to: pair.a, pair.b)
    try await pair.copy()
    try await pair.shell("rm -r b/*.trash; mv a/own/data a/own/data.old; mkdir a/own/data")
    try await pair.copy()
    try await pair.shell("cmp earlier/d/f b/*.trash/data/f")
  }

  /// At this bandwidth, sending the file of 600 KiB again would take 150 s.
  @Test(arguments: ["b/g.replica/incoming/v", "b/v", "b/v.trash"])
  func replicationInANewEpochReusesDataAlreadyOnTheStandby(_ place: String) async throws {
    try await pair.shell(
      "rm source/sparse; mv b/g.replica/incoming/v had; rm -r b/g.replica; mkdir -p b/g.replica/incoming")
    try await pair.shell("mv had \(place)")
    pair.plan.group.epoch += 1
    pair.plan.group.formerMembers = ["v": "v"]
    pair.plan.group.policy.bandwidth = 4 << 10
    pair.plan.volumes[0].dataID = "moved"
    try await pair.assign(to: pair.a, pair.b)
    let sender = pair.sender()
    _ = try await withDeadline(.seconds(60)) { try await sender.send(.copy(maxFreeze: .seconds(60))) }
    try await expectEqualData(in: "b/g.replica/incoming/moved/data")
  }

  @Test func aFormerStandbyKeepsItsCopyAndCanPromoteIt() async throws {
    pair.plan.group.standbyNode = "c"
    pair.plan.group.formerStandby = "b"
    pair.plan.group.generation += 1
    try await pair.assign(to: pair.b)
    let running = Task { [replication = pair.b.replication] in await replication.run() }
    defer { running.cancel() }
    #expect(await pair.replica?.generation == 1)
    try await pair.promote()
    try await expectEqualData(in: "b/new/data")
  }

  @Test func freeingDiskSpaceRemovesSpareCopiesButKeepsTheStandbyCopy() async throws {
    try await pair.sync(isFinal: false)
    for node in [pair.a, pair.b] { await node.replication.giveWay(toBytes: 0) }
    try await pair.shell("test -d a/v.copy; test -d \(Self.spare)")
    for node in [pair.a, pair.b] { await node.replication.giveWay(toBytes: .max) }
    try await pair.shell("test ! -d a/v.copy; test ! -d \(Self.spare)")
    #expect(await pair.status?.isOutOfRoom == true)
    try await pair.promote()
    try await expectEqualData(in: "b/new/data")
  }

  @Test func aPathOnAReadOnlyFileSystemIsReportedAsUnwritable() async throws {
    let copies = pair.a.store.copies
    #expect(await !copies.isUnwritable("v", hostPath: "\(pair.base)/source"))
    try await pair.shell("mount -t tmpfs -o ro b b")
    #expect(await copies.isUnwritable("v", hostPath: "\(pair.base)/b"))
  }
}
