import ChildProcess
import ClusterModel
import TestKit
import Testing

@testable import VolumeStorage
@testable import Worker

@Suite(.serialized) struct ReplicaTransferTests {
  @Test(arguments: [false, true]) func replicationKeepsEveryKindOfFileAndAttribute(isMove: Bool) async throws {
    let pair = try await ReplicationPair(isMove: isMove)
    try await pair.shell(
      """
      cd source; mkdir d; echo a >a; ln a d/hard; echo x >"$(printf 'n\\377\\n *')"; mkfifo pipe; mknod null c 1 3
      ln -s /etc link; ln link d/link; chown -h 7:8 link a .; chmod 4750 a; chmod 1730 .; touch -d 1980-01-01 d
      truncate -s 20M sparse; echo end >>sparse
      python3 -c 'import os, socket, struct
      os.setxattr(".", "user.top", b"1"); os.setxattr("d", "user.empty", b""); os.setxattr("d", "trusted.x", b"2")
      os.setxattr("d", "user.rsync.%stat", b"40755 0,0 5:5")
      os.setxattr("a", "security.capability", bytes([1, 0, 0, 2, 0, 32]) + bytes(14))
      entries = [(1, 7, -1), (2, 4, 55), (4, 5, -1), (16, 5, -1), (32, 0, -1)]
      acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
      os.setxattr("sparse", "system.posix_acl_access", acl); os.setxattr("d", "system.posix_acl_default", acl)
      socket.socket(socket.AF_UNIX).bind("socket")'
      """)
    try await pair.sync(isFinal: false)
    // A write in place clears capabilities, and could fill holes.
    try await pair.shell(
      """
      cd source; echo b >a; echo x | dd of=sparse conv=notrunc
      python3 -c 'import os; os.setxattr("a", "security.capability", bytes([1, 0, 0, 2, 0, 32]) + bytes(14))'
      """)
    try await pair.sync(isFinal: true)
    try await pair.expectPromotion()
    try await pair.shell("test $(stat -c %b b/new/data/sparse) -lt 200")
  }

  @Test(arguments: [ReplicaSender.Method.copy(maxFreeze: .seconds(60)), .stopped])
  func replicationFollowsEveryKindOfChange(_ method: ReplicaSender.Method) async throws {
    let changes = [
      "echo c >b; touch -r a b", "rm a; echo c >a; touch -r b a", "cp -p a t; mv t a", "ln -f a b", "mv d e",
      "mv d e; mkdir d; echo c >d/hard; touch -r a d/hard", "mv a t; mv b a; mv t b", "rm -r d; echo file >d",
      "rm b; mkdir b; touch b/c", "ln -sfn b link", "rm link; mkdir link; touch link/planted", "truncate -s 5000 big",
      "fallocate -p -o 4096 -l 64K big", "chown 5 d/hard; chmod 700 .", "rm -r ./*", "mv x t; mv y x; mv t y",
    ]
    let pair = try await ReplicationPair()
    try await pair.shell(
      """
      mkdir outside start; cd start; mkdir d x y; echo a >a; echo b >b; echo x >x/f; echo y >y/f; touch -r a b x/f y/f
      ln a d/hard; ln -s \(pair.base)/outside link; head -c 100000 /dev/urandom >big
      for number in $(seq \(changes.count)); do cp -a . ../source/$number; done; sleep 2
      """)
    try await pair.settle(method)
    try await pair.shell(changes.enumerated().map { "(cd source/\($0 + 1); \($1))" }.joined(separator: "\n"))
    try await pair.copy(method)
    try await pair.expectPromotion()
    #expect(try await pair.shell("ls outside").isEmpty)
  }

  @Test(arguments: [ReplicaSender.Method.copy(maxFreeze: .seconds(60)), .stopped])
  func replicationOverwritesOldBytesWithZerosAndKeepsNewHoles(_ method: ReplicaSender.Method) async throws {
    let pair = try await ReplicationPair()
    try await pair.shell(
      """
      mkdir outside; cd source; printf '\\003\\350' >row; head -c 300K /dev/urandom | tee wiped >grown
      ln -s \(pair.base)/outside link; ln -s \(pair.base)/outside/file replaced
      """)
    try await pair.copy(method)
    try await pair.shell(
      """
      cd source; printf '\\004\\000' >row; head -c 300K /dev/zero >wiped; truncate -s 40M grown
      mkdir -p a/b; truncate -s 40M a/b/new; ln a/b/new hard
      for block in 3 1001 20000; do dd if=/dev/urandom of=a/b/new bs=1001 count=9 seek=$block conv=notrunc; done
      rm link replaced; mkdir link; truncate -s 1M link/file replaced
      """)
    try await pair.copy(method)
    try await pair.expectPromotion()
    try await pair.shell("cd b/new/data; test $(stat -c %b grown) -lt 1000; test $(stat -c %b a/b/new) -lt 1000")
    #expect(try await pair.shell("ls outside").isEmpty)
  }

  @Test(arguments: [ReplicaSender.Method.copy(maxFreeze: .seconds(60)), .stopped])
  func largeFilesThatAreSentByBlocksKeepTheirAttributes(_ method: ReplicaSender.Method) async throws {
    let pair = try await ReplicationPair()
    let setCapability = """
      python3 -c 'import os; os.setxattr("a", "security.capability", bytes([1, 0, 0, 2, 0, 32]) + bytes(14))'
      """
    try await pair.shell("cd source; head -c 9M /dev/urandom | tee a >b; ln b c; \(setCapability)")
    try await pair.copy(method)
    try await pair.shell(
      """
      cd source; touch -r a time; echo x | dd of=a seek=9000 conv=notrunc; touch -r time a; chmod 4400 a
      cp -p b new; mv new c; echo more >>b; chown 5 b; \(setCapability)
      """)
    try await pair.copy(method)
    try await pair.expectPromotion()
  }

  @Test func replicationSendsOnlyChangesAndMarksTheStandbyUpToDateIfNothingChanged() async throws {
    let pair = try await ReplicationPair()
    try await pair.shell("head -c 1M /dev/urandom >source/large; sleep 2")
    try await pair.settle()
    let before = try #require(await pair.replica)
    #expect(try await pair.copy().changedBytes == nil)
    let after = try #require(await pair.replica)
    #expect(after.confirmedAt > before.confirmedAt)
    #expect(after.isFenced)
    try await pair.shell("echo new >source/small")
    #expect(try await pair.copy().changedBytes == 4)
  }

  @Test func movingAVolumeKeepsASingleCopyOnTheTargetWhichIsUsableOnlyAfterTheFinalSync() async throws {
    let pair = try await ReplicationPair(isMove: true)
    try await pair.shell("echo 1 >source/f")
    try await pair.sync(isFinal: false)
    await pair.expectFailure(.failedPrecondition, "no full copy") { try await pair.promote() }
    try await pair.sync(isFinal: true)
    #expect(try await pair.shell("find . -name f ! -path ./source/f") == "./b/g.replica/incoming/v/data/f\n")
  }

  @Test func aSwitchoverWorksWhenThePrimarysDiskIsFull() async throws {
    let pair = try await ReplicationPair()
    try await pair.shell("mkdir a; mount -t tmpfs -o size=1m a a; cat /dev/zero >a/filler || echo 1 >source/f")
    try await pair.sync(isFinal: false)
    #expect(await pair.a.replication.listReplicas().first?.problem.contains("no room") == true)
    try await pair.sync(isFinal: true)
    try await pair.expectPromotion()
  }

  @Test func promotingTheStandbyOfASingleFileCreatesAVolumeThatContainsTheFile() async throws {
    let pair = try await ReplicationPair()
    try await pair.shell("rmdir source; echo 1 >source; chown 5 source")
    try await pair.copy()
    try await pair.shell("echo 2 >source")
    try await pair.copy(.stopped)
    #expect(try await pair.promote().fileDataIDs == ["v"])
    #expect(try await pair.shell("cd b/new/data; cat source; stat -c %u source") == "2\n5\n")
  }

  @Test func aPromotedStandbyKeepsTheRecordOfWhichLocalFilesWereLastSynced() async throws {
    let pair = try await ReplicationPair()
    pair.plan.volumes[0].path = ""
    try await pair.shell("mkdir -p a/v/data")
    try await pair.a.directories.setSyncBase([:], of: "v")
    try await pair.copy()
    try await pair.promote()
    #expect(try pair.b.directories.syncBase(of: "new") == [:])
  }

  @Test func aReplicaIsCopiedOnScheduleWithoutARequest() async throws {
    let pair = try await ReplicationPair()
    let running = Task { [replication = pair.a.replication] in await replication.run() }
    defer { running.cancel() }
    try await eventually("a replica") { await pair.replica != nil }
    #expect(await pair.replica?.dataIDs == ["v"])
  }

  @Test func aStandbyRefusesRequestsWithTheWrongKeyOrGroup() async throws {
    let pair = try await ReplicationPair()
    #expect(try await pair.a.peers.request([1], to: "b", in: pair.plan) == [UInt8(ascii: "g"), 1])
    var wrongKey = pair.plan
    wrongKey.key[0] += 1
    var wrongGroup = pair.plan
    wrongGroup.group.id = "other"
    for plan in [wrongKey, wrongGroup] {
      await pair.expectFailure(.unavailable, "does not know") {
        _ = try await pair.a.peers.request([], to: "b", in: plan)
      }
    }
  }

  @Test func theJailedRsyncReceiverCannotOpenADevice() async throws {
    let pair = try await ReplicationPair()
    let script = "cd /volume; mknod zero c 1 5; head -c 1 zero >read 2>error || true"
    let tree = OriginalData(ownPath: "\(pair.base)/source", name: "rows")
    let jailed = try RsyncJail.command(.receiver, tree: tree, running: ["sh", "-c", script])
    #expect(try await jailed.text(timeout: .seconds(600), limit: 1024).succeeded)
    #expect(try await pair.shell("cat source/error").contains("Permission denied"))
  }

  @Test func theRsyncJailRunsWithBackgroundPriority() async throws {
    let pair = try await ReplicationPair()
    let tree = OriginalData(ownPath: "\(pair.base)/source", name: "rows")
    let jailed = try RsyncJail.command(.sender, tree: tree, running: ["cat", "/proc/self/oom_score_adj"])
    #expect(try await jailed.text(timeout: .seconds(600), limit: 1024).output == "1000\n")
    withExtendedLifetime(pair) {}
  }

  @Test func theRsyncJailShowsOnlyTheReplicatedTree() async throws {
    let pair = try await ReplicationPair()
    try await pair.shell("echo in >source/f; echo out >secret; ln -s \(pair.base)/secret source/link")
    let script = "cd /volume/data; cat f link ../secret; touch new; true"
    let tree = OriginalData(ownPath: "\(pair.base)/source", name: "rows")
    let jailed = try RsyncJail.command(.sender, tree: tree, running: ["sh", "-c", script])
    let exit = try await jailed.text(timeout: .seconds(600), limit: 1024)
    #expect(exit.succeeded && exit.output == "in\n")
    #expect(try await pair.shell("ls source") == "f\nlink\n")
  }
}
