import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage
@testable import Worker

/// A replica with a log of 1 MiB segments, whose recovery is a closure. Needs root.
@Suite(.timeLimit(.minutes(5))) struct WALReplayTests {
  private static let prefix = "00000001000000000000000"

  private let pair: ReplicationPair
  private let directory: ReplicaDirectory
  private let wal: ReceivedWAL
  /// A minute after the copy, by the standby's clock.
  private let lastMark: NodeTime

  /// The copy has segment 1, and needs the log up to the middle of that. The log has the segments 1 to 3.
  init() async throws {
    pair = try await ReplicationPair()
    try await pair.shell("mkdir source/pg_wal; cd source; echo copy >rows; echo copy >pg_wal/\(Self.prefix)1")
    try await pair.copy()
    var directory = try pair.b.store.directory(of: "g")
    let owner = PostgresServer.Directory(dataID: "v", names: [], uid: 0, gid: 0, isAlone: true)
    let wal = try await directory.beginWAL(of: PostgresServer(directory: owner, programs: "/bin"))
    directory.findLiveWAL = { wal }
    var manifest = directory.manifest
    manifest.copy?.confirmedAt.uptimeNanoseconds -= 600_000_000_000
    manifest.copy?.wal = .init(id: wal.id, server: wal.server, firstSegment: "\(Self.prefix)1", leastEnd: 3 << 19)
    try await directory.save(manifest)
    var time = NodeTime.now
    time.uptimeNanoseconds -= 300_000_000_000
    wal.note(serverAt: 3 << 19, askedAt: time)
    lastMark = .now
    wal.note(serverAt: 7 << 19, askedAt: lastMark)
    wal.note(received: 7 << 19)
    try await wal.save()
    self.directory = directory
    self.wal = wal
    try await inLog("for n in 1 2 3.partial; do echo log >\(Self.prefix)$n; truncate -s 1M \(Self.prefix)$n; done")
  }

  private func inLog(_ script: String) async throws { try await pair.shell("cd \(wal.segmentsPath); \(script)") }

  /// The last digit of each segment's name, and its first word.
  private func segments(in data: String) async throws -> String {
    try await pair.shell(
      #"cd \#(data)/pg_wal; for f in *; do printf '%s:%s ' "${f#\#(Self.prefix)}" $(head -n 1 $f); done"#
    )
    .trimmingCharacters(in: .whitespacesAndNewlines)
  }

  /// - Returns: the segments that the recovery saw.
  @discardableResult private func replay(endingAt end: WALPosition) async throws -> String {
    var seen = ""
    _ = try await directory.replayWAL { _, path in
      seen = try await segments(in: path)
      try await pair.shell("echo replayed >>\(path)/rows")
      return .init(log: end, checkpoint: end + 120)
    }
    return seen
  }

  private var minutesOld: Int64? { directory.replica(at: .now).map { $0.age.components.seconds / 60 } }

  private func promotedRows() async throws -> [String] {
    try await pair.promote()
    return try await pair.shell("cat b/new/data/rows").split(separator: "\n").map(String.init)
  }

  @Test func aReplayedCopyHasTheAgeOfItsLog() async throws {
    #expect(minutesOld == 0 && directory.replica(at: .now)?.walAge != nil)
    #expect(try await replay(endingAt: 7 << 19) == "1:log 2:log 3:log")
    #expect(minutesOld == 0 && directory.replica(at: .now)?.walAge == nil)
    #expect(try await promotedRows() == ["copy", "replayed"])
  }

  @Test func aRestartedDaemonKnowsTheSavedMarks() throws {
    #expect(try pair.b.store.directory(of: "g").replica(at: .now)?.confirmedAt == lastMark.date)
  }

  @Test func aRecoveryThatEndsEarlyIsReportedAndLeavesNoLaterSegment() async throws {
    try await replay(endingAt: 5 << 19)
    #expect(minutesOld == 5)
    try await pair.promote()
    #expect(try await segments(in: "b/new/data") == "1:log 2:log")
  }

  @Test(arguments: ["rm $f", "rm $f; ln -s /etc/passwd $f", "rm $f; mkfifo $f", "truncate -s 100 $f"])
  func onlyWholeRegularSegmentsBeforeAGapAreUsed(damage: String) async throws {
    try await inLog("f=\(Self.prefix)2; \(damage); touch postgresql.conf")
    #expect(try await replay(endingAt: 2 << 20) == "1:log")
  }

  @Test func aLogThatHasNotReachedTheCopyDoesNotCount() {
    wal.note(received: 5 << 18)
    #expect(minutesOld == 10 && directory.replica(at: .now)?.walAge == nil)
  }

  @Test func aRecoveryThatEndsBeforeTheCopyLeavesThePlainCopy() async throws {
    await #expect(throws: WarrenError.self) { try await replay(endingAt: 5 << 18) }
    try await directory.dropWAL(toTrash: true)
    #expect(try await pair.shell("find b -name '*2' -size 1M | grep -c -v replica").hasPrefix("1"))
    #expect(minutesOld == 10)
    #expect(try await promotedRows() == ["copy"])
    #expect(try await segments(in: "b/new/data") == "1:copy")
  }

  @Test func anInterruptedReplayStartsOverFromThePlainCopy() async throws {
    await #expect(throws: CancellationError.self) {
      try await directory.replayWAL { _, path in
        try await pair.shell("echo half >>\(path)/rows")
        throw CancellationError()
      }
    }
    #expect(minutesOld == 0)
    try await replay(endingAt: 7 << 19)
    #expect(try await promotedRows() == ["copy", "replayed"])
  }

  @Test func aLinkInPlaceOfTheLogsDirectoryIsNotFollowed() async throws {
    try await pair.shell(
      "mkdir outside; cd b/g.replica/incoming/v/data; rm -r pg_wal; ln -s \(pair.base)/outside pg_wal")
    await #expect(throws: (any Error).self) { try await replay(endingAt: 7 << 19) }
    #expect(try await pair.shell("ls outside").isEmpty)
  }

  @Test func aShortageOfRoomThatPassesKeepsTheLog() async throws {
    _ = try await directory.begin(epoch: 1, keepsCopy: true, now: .now)
    try await directory.removeSecondTree()
    #expect(try directory.isReplaySlow(longestLog: .max))
    try await replay(endingAt: 7 << 19)
    #expect(try await promotedRows() == ["copy", "replayed"])
  }

  @Test func anEndedLogThatContinuesNoCopyIsDeleted() async throws {
    try await directory.endWAL(try await directory.beginWAL(of: wal.server))
    #expect(try await pair.shell("ls b/g.replica/wal").split(separator: "\n") == [wal.id[...]])
  }

  @Test func aNewCopyTrimsTheLogThatItContinues() async throws {
    let next = ReceivedWAL.Continuation(
      id: wal.id, server: wal.server, firstSegment: "\(Self.prefix)3", leastEnd: 7 << 19)
    try await directory.commit(directory.manifest.copy?.contents, token: 1, moment: .now, wal: next)
    #expect(try wal.segments().map(\.name) == [next.firstSegment])
  }

  @Test func aCopyWithoutAStreamEndsTheLog() async throws {
    try await pair.copy()
    #expect(try pair.b.store.directory(of: "g").replica(at: .now)?.walAge == nil)
    #expect(try await pair.shell("ls b/g.replica/wal").isEmpty)
  }

  @Test func aCopyAfterAReplayRestoresThePrimarysData() async throws {
    try await replay(endingAt: 7 << 19)
    try await pair.copy()
    #expect(try await promotedRows() == ["copy"])
  }
}
