import ClusterModel
import Foundation
import Testing

@testable import VolumeStorage
@testable import Worker

/// The trees of a standby server, on a data directory with a log of 1 MiB segments. No server runs. Needs root.
@Suite(.timeLimit(.minutes(5))) struct ReplicaServerTests {
  private static let prefix = "00000001000000000000000"

  private let pair: ReplicationPair
  private let directory: ReplicaDirectory
  private let primary = PostgresServer(directory: .init(dataID: "v", names: [], uid: 0, gid: 0, version: 17))
  private let tree = "b/g.replica/incoming/v/data"

  init() async throws {
    pair = try await ReplicationPair()
    directory = try pair.b.store.directory(of: "g")
    try await pair.shell(
      """
      cd source; mkdir -p pg_wal pg_replslot/slot base/5 global; echo 17 >PG_VERSION; echo copy >base/5/100
      echo 'work_mem = 1MB' >postgresql.auto.conf; echo state >pg_replslot/slot/state
      """)
    try writeSegment(1, in: "source", "first")
    try writeSegment(2, in: "source", "", recycled: true)
    try await pair.copy()
  }

  /// Writes a segment whose log is one page and the text. Its other pages are those of a recycled segment.
  private func writeSegment(_ number: UInt64, in data: String, _ text: String, recycled: Bool = false) throws {
    var bytes = [UInt8](repeating: 7, count: 1 << 20)
    if !recycled { bytes.replaceSubrange(0..<16384, with: [UInt8](repeating: 0, count: 16384)) }
    for page in recycled ? [] : [0, 8192] {
      bytes.replaceSubrange(page + 8..<page + 16, with: withUnsafeBytes(of: number << 20 + UInt64(page), Array.init))
    }
    bytes.replaceSubrange(36..<40, with: withUnsafeBytes(of: UInt32(8192), Array.init))
    bytes.replaceSubrange(8216..<8216 + text.utf8.count, with: text.utf8)
    try Data(bytes).write(to: URL(filePath: "\(pair.base)/\(data)/pg_wal/\(Self.prefix)\(number)"))
  }

  private var source: PostgresData {
    get throws { try PostgresData([], in: OriginalData(ownPath: "\(pair.base)/source", name: "rows")) }
  }

  private func history() throws -> WALTail.History {
    try source.history(of: try #require(try directory.data(at: primary.directory).tail()))
  }

  /// Begins a server, which then writes to its tree.
  private func startServer(streams: Bool) async throws {
    try await directory.beginServer(following: primary, as: try #require(directory.base).contents)
    try directory.data(at: primary.directory).beginRecovery()
    try await pair.shell("echo server >\(tree)/base/5/100")
    if streams { try await directory.save(try #require(directory.server), streamedUntil: .now, writers: .healthy) }
  }

  @Test func theHistoryShowsWhetherThePrimaryHasTheStandbysLog() async throws {
    #expect(try history() == .same)
    for (text, expected) in [("first and more", WALTail.History.continues), ("other", .differs), ("fir", .differs)] {
      try writeSegment(1, in: "source", text)
      #expect(try history() == expected, "\(text)")
    }
    try await pair.shell("rm source/pg_wal/\(Self.prefix)1")
    try writeSegment(0, in: "source", "restored")
    #expect(try history() == .differs)
    try writeSegment(2, in: "source", "later")
    #expect(try history() == .gone)
  }

  @Test func aServerBeginsWithoutSlotsAndRecycledPages() async throws {
    try await startServer(streams: false)
    let left = try await pair.shell("cd \(tree); ls pg_replslot; ls pg_wal; tr -cd '\\7' <pg_wal/*1 | wc -c")
    #expect(left.split(whereSeparator: \.isNewline) == ["\(Self.prefix)1", "0"])
    #expect(try history() == .same)
  }

  @Test(arguments: [false, true]) func aServersTreeCountsOnlyOnceItHasStreamed(streams: Bool) async throws {
    try await startServer(streams: streams)
    #expect((await pair.replica?.walAge != nil) == streams)
    try await pair.promote()
    let promoted = try await pair.shell("cd b/new/data; cat base/5/100 postgresql.auto.conf; ls *.signal || true")
    #expect(promoted.split(whereSeparator: \.isNewline) == [streams ? "server" : "copy", "work_mem = 1MB"])
  }

  @Test func theLastGoodTreeStaysUntilTheNextServerHasStreamed() async throws {
    try await startServer(streams: true)
    try await pair.copy()
    #expect(directory.server == nil)
    try await startServer(streams: false)
    try await pair.shell("echo failed >\(tree)/base/5/100")
    try await pair.promote()
    #expect(try await pair.shell("cat b/new/data/base/5/100").hasPrefix("server"))
  }

  @Test func aTreeWithCommitsThatThePrimaryLacksGoesToTheTrash() async throws {
    try await startServer(streams: true)
    try await directory.endServer(isDiverged: true)
    try await pair.copy()
    #expect(try await pair.shell("cat b/*.trash/data/base/5/100").hasPrefix("server"))
  }

  @Test func settingsFollowThePrimaryAndNoLinkIsFollowed() async throws {
    try await pair.shell("cd source; echo old >old.conf")
    try await pair.copy()
    try await startServer(streams: true)
    try await pair.shell("echo mine >outside; ln -s $PWD/outside \(tree)/pg_hba.conf; rm source/old.conf")
    try await pair.shell("cd source; echo rule >pg_hba.conf; mkdir log; echo line >log/server")
    let files = UnloggedFiles(of: try source)
    try await directory.takeSettings(try files.settings().map { try files.read($0) }, at: primary.directory)
    let text = try await pair.shell(
      "cat outside; cd \(tree); cat pg_hba.conf; tail -n 1 *auto.conf; ls old.conf log || true")
    #expect(text.hasPrefix("mine\nrule\ninclude_if_exists") && text.split(whereSeparator: \.isNewline).count == 3)
    for names in [["..", "escaped"], ["global", "pg_control"], ["a/../../escaped"], []] {
      await #expect(throws: (any Error).self, "\(names)") {
        try await directory.takeSettings([DataFile(names: names, mode: 0o600)], at: primary.directory)
      }
    }
  }

  @Test func aSwitchoverCarriesUnloggedTablesAndSlots() async throws {
    try await startServer(streams: true)
    try await pair.shell(
      #"""
      cd source; printf '%016d\1\0\0\0' 0 >global/pg_control; : >base/5/200_init; head -c 5M /dev/urandom >base/5/200
      echo logged >base/5/2000; mkdir pg_vectors; echo index >pg_vectors/new; mkdir ../\#(tree)/pg_vectors
      : >../\#(tree)/pg_vectors/old
      """#)
    let files = UnloggedFiles(of: try source)
    #expect(try files.losses() == [#"the replication slots "slot""#, "the rows of unlogged tables"])
    for (index, batch) in UnloggedFiles.batches(of: try files.all()).enumerated() {
      let parts = try batch.map { try files.read($0.entry, at: $0.offset) }
      try await directory.carry(parts, isFirst: index == 0, to: primary.directory)
    }
    try await directory.commitCarriedFiles()
    for _ in 1...2 { try await directory.putCarriedFiles() }
    let names = try await pair.shell("cmp source/base/5/200 \(tree)/base/5/200; cd \(tree); echo base/5/* pg_[rv]*/*")
    #expect(names.hasPrefix("base/5/100 base/5/200 base/5/200_init pg_replslot/slot pg_vectors/new"))
  }

  @Test(arguments: [true, false]) func theLogOfThePreviousReleaseJoinsItsCopy(reachesCopy: Bool) async throws {
    var manifest = directory.manifest
    let server = ReceivedWAL.Server(directory: .init(dataID: "v", names: [], isAlone: true))
    manifest.copy?.wal = ReceivedWAL(id: "w", server: server, firstSegment: "\(Self.prefix)1", leastEnd: 100)
    manifest.copy?.confirmedAt = NodeTime.now.minus(.seconds(600))
    try await directory.save(manifest)
    let time = String(decoding: try JSONEncoder().encode(NodeTime.now), as: UTF8.self)
    try await pair.shell(
      """
      mkdir -p b/g.replica/wal/w/segments; cd b/g.replica/wal/w
      echo '{"received": \(reachesCopy ? 200 : 50), "marks": [{"position": 150, "time": \(time)}]}' >marks.json
      for n in 1 2.partial 4; do echo log >segments/\(Self.prefix)$n; truncate -s 1M segments/\(Self.prefix)$n; done
      """)
    #expect((try await pair.promote().age < .seconds(300)) == reachesCopy)
    let logged = try await pair.shell("cd b/new/data/pg_wal; grep -la ^log * | cut -c24-")
    #expect(logged.split(whereSeparator: \.isNewline) == (reachesCopy ? ["1", "2"] : []))
  }
}
