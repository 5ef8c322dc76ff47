import ClusterModel
import Restic
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Protection

@Suite struct BackupProofTests {
  private var site = BackupSite()
  private let day = BackupSite.day

  init() throws {
    site.run("db", ["rows:/rows"])
    try site.update { _ in }
  }

  private var check: BackupRecord { site.view.backupRecord(BackupRecord.check, at: "d") }

  /// Runs the checks that are due in each hour of these days, and returns the numbers of the parts that were read.
  private mutating func readParts(days: Range<Int>) throws -> [Int] {
    var read: [Int] = []
    for hour in days.lowerBound * 24..<days.upperBound * 24 {
      let now = day(Double(hour) / 24)
      guard let subset = BackupChecks.dueSubset(at: site.destination, now: now, in: site.view) else { continue }
      read.append(subset.number)
      try site.update { try BackupChecks.noteRead(subset, at: "d", start: now, in: &$0) }
    }
    return read
  }

  private func restored(acceptingRewritten: Bool = false) throws -> [String] {
    var request = RestoreRequest(.volume, name: "rows")
    request.acceptsRewritten = acceptingRewritten
    return try RestorePlan(request, from: .init(snapshots: site.snapshots), in: site.view).items.map(\.source.id)
  }

  @Test mutating func scheduledChecksReadAllBackupDataInThirtyDays() throws {
    #expect(try readParts(days: 0..<32) == Array(1...30) + [1])
    #expect(check.progress?.allReadAt == day(30))
    site.destination.verifyEvery = .zero
    #expect(try readParts(days: 32..<40) == [])
  }

  @Test mutating func backupDamageStaysRecordedUntilAllDataHasBeenReadAgain() throws {
    _ = try readParts(days: 0..<30)
    try site.update { [day] in try BackupChecks.noteDamage("a pack", at: "d", now: day(29.5), in: &$0) }
    #expect(try readParts(days: 30..<59) == Array(1...29))
    #expect(check.damage != nil)
    _ = try readParts(days: 59..<60)
    #expect(check.damage == nil)
  }

  @Test mutating func backupDamageIsNotClearedByACheckThatStartedBeforeTheDamageWasFound() throws {
    try site.update { [day] in try BackupChecks.noteDamage("a pack", at: "d", now: day(2), in: &$0) }
    try site.update { [day] in try BackupChecks.noteRead(.all, at: "d", start: day(1), in: &$0) }
    #expect(check.damage != nil)
  }

  @Test mutating func backupsOfSupersededDataAreNotRestoredAndHaveASeparateRetentionCount() throws {
    site.save("rows", day: 1)
    let old = try #require(site.view.volume("rows"))
    var lost = PlanFixture.node("n1")
    lost.state = .down
    site.view.set(lost)
    try site.update { [day] in try VolumeRecords.makeCurrent(old, data: "copy", on: "n2", now: day(2), in: &$0) }
    for later in [2.5, 3.5, 4.5] {
      site.save("rows", day: later) {
        $0.volume = old
        $0.epochStart = .epoch
      }
    }
    #expect(try restored() == ["1.0"])
    site.save("rows", day: 3)
    site.save("rows", day: 4)
    #expect(try restored() == ["4.0"])

    site.destination.keep = "2"
    site.view.set(site.destination)
    var record = site.view.backupRecord("rows", at: "d")
    record.snapshotID = "4.0"
    site.view.set(record)
    let expired = try BackupPruning.expired(of: site.snapshots, at: "d", now: day(5), in: site.view)
    #expect(Set(expired.map(\.id)) == ["1.0", "2.5"])
  }

  @Test mutating func restoringARewrittenBackupSnapshotRequiresTheAcceptRewrittenFlag() throws {
    site.save("rows", day: 2) { $0.isRewritten = true }
    let error = #expect(throws: WarrenError.self) { _ = try restored() }
    #expect(error?.message.contains("--accept-rewritten") == true)
    site.save("rows", day: 1)
    #expect(try restored() == ["1.0"])
    #expect(try restored(acceptingRewritten: true) == ["2.0"])
  }

  @Test mutating func anImageBackupIsKeptWhileAClusterStateBackupRefersToIt() throws {
    for id in ["needed00", "unneeded"] {
      var image = BackupSnapshot(name: "web", kind: .image, cluster: "c", time: day(1))
      image.id = id
      site.snapshots.append(image)
    }
    var state = BackupSnapshot(name: "cluster", kind: .state, cluster: "c", time: day(1))
    state.id = "state"
    state.images = ["needed00"]
    let expired = try BackupPruning.expired(of: site.snapshots + [state], at: "d", now: day(9), in: site.view)
    #expect(expired.map(\.id) == ["unneeded"])
  }

  @Test mutating func eachWarningAboutMissingBackupsOrAlertsClearsOnceItsAdviceIsFollowed() throws {
    site.run("web", ["/srv/www:/www"])
    site.view.set(ClusterNode(id: "m1", roles: [.manager], description: .init(hostname: "m1")))
    func kinds(_ site: BackupSite) -> [String] { ProtectionGaps.find(in: site.view).map(\.kind) }
    var bare = site
    bare.view.remove(site.destination)
    #expect(kinds(bare) == ["no-backup", "no-alert", "no-heartbeat"])

    var heartbeat = AlertReceiver(id: "h", name: "alive")
    heartbeat.format = .heartbeat
    for receiver in [heartbeat, AlertReceiver(id: "a", name: "phone")] { site.view.set(receiver) }
    try site.update { _ = try BackupRecords.setBackupPolicy(BackupPolicy(.off), of: "n1:/srv/www", in: &$0) }
    #expect(kinds(site) == ["no-backup-yet"])
    var record = site.view.backupRecord("rows", at: "d")
    record.succeed(at: day(1))
    for sharesDisk in [true, false] {
      record.sharesDisk = sharesDisk
      site.view.set(record)
      #expect(kinds(site) == (sharesDisk ? ["backup-on-same-disk"] : []))
    }
  }
}
