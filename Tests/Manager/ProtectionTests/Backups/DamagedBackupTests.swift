import ClusterModel
import DataRules
import Orchestration
import Restic
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Protection

/// Tests of restore plans and retention with damaged, unreadable and empty snapshots.
@Suite struct DamagedBackupTests {
  private var site = BackupSite()
  private let day = BackupSite.day

  init() {
    site.run("db", ["rows:/rows"])
    site.destination.keep = "1"
    site.view.set(site.destination)
  }

  private func restored(
    unreadable: [String] = [], _ change: (inout RestoreRequest) -> Void = { _ in }
  ) throws -> String {
    var request = RestoreRequest(.volume, name: "rows")
    change(&request)
    var listing = site.listing
    listing.unreadable = unreadable
    return try RestorePlan(request, from: listing, in: site.view).items.map(\.source.id).joined()
  }

  private func expired(on count: Double) throws -> [String] {
    try BackupPruning.expired(of: site.snapshots, at: "d", now: day(count), in: site.view).map(\.id).sorted()
  }

  @Test(arguments: [["2.0"], []])
  mutating func aRestoreIsRefusedIfTheLastSuccessfulSnapshotIsMissingFromTheRepository(unreadable: [String]) throws {
    site.save("rows", day: 1)
    site.recordSuccess("rows", day: 2)
    let error = #expect(throws: WarrenError.self) { _ = try restored(unreadable: unreadable) }
    #expect(error?.message.hasSuffix("restore rows --at \(day(1).inWholeSeconds)") == true)
    #expect(try restored(unreadable: unreadable) { $0.at = day(1) } == "1.0")
  }

  @Test mutating func anUnreadableSnapshotBlocksARestoreOnlyIfTheVolumeIsMarkedLost() throws {
    site.save("rows", day: 1)
    site.recordSuccess("rows", day: 1)
    #expect(try restored(unreadable: ["other"]) == "1.0")
    var record = try #require(site.view.volume("rows"))
    record.hold = .lost
    site.view.set(record)
    let error = #expect(throws: WarrenError.self) { _ = try restored(unreadable: ["other"]) }
    #expect(error?.message.contains("may be the newest") == true)
  }

  @Test mutating func aDamagedSnapshotIsRestoredOnlyWithThePartialFlag() throws {
    site.save("rows", day: 1)
    site.save("rows", day: 2) { $0.markedDamagedAt = BackupSite.day(3) }
    let error = #expect(throws: WarrenError.self) { _ = try restored() }
    #expect(error?.message.contains("--partial") == true)
    #expect(try restored { $0.isPartial = true } == "2.0")
  }

  @Test mutating func aDamagedSnapshotIsKeptForAWeekAndUntilAGoodSnapshotReplacesIt() throws {
    site.save("rows", day: 1)
    site.save("rows", day: 2) { $0.markedDamagedAt = BackupSite.day(3) }
    site.recordSuccess("rows", day: 2)
    #expect(try expired(on: 400) == [])
    site.save("rows", day: 4) { $0.isEmpty = true }
    site.save("rows", day: 5) { $0.cluster = "other" }
    site.recordSuccess("rows", day: 4)
    #expect(try expired(on: 400) == [])
    site.save("rows", day: 6)
    site.recordSuccess("rows", day: 6)
    #expect(try expired(on: 9) == ["1.0"])
    #expect(try expired(on: 11) == ["1.0", "2.0"])
  }

  /// Reports a node's backup that has failed because it found damage on this day.
  private mutating func reportDamage(on count: Double) throws {
    var record = BackupRecord("rows", at: "d")
    record.attemptedAt = day(count)
    record.fail("a pack is missing")
    record.damage = BackupDamage(record.error, foundAt: day(count))
    try site.update { [record] in try BackupReports.store([record], from: "n1", in: &$0) }
  }

  @Test mutating func laterBackupsShowAsFailedAfterANodeReportsRepositoryDamage() throws {
    try site.update { _ in }
    try reportDamage(on: 0)
    #expect(site.view.damageResult(at: site.destination) != nil)
    site.recordSuccess("rows", day: 0.01)
    let status = BackupStatus(of: site.destination, in: site.view, now: day(0.01))
    let entry = try #require(status.entries.first { $0.name == "rows" })
    #expect(entry.state == .failed && entry.reason.contains("backup repair nightly"))
  }

  @Test mutating func aDelayedReportOfBackupDamageIsIgnoredIfALaterFullCheckPassed() throws {
    try site.update { _ in }
    try site.update { [day] in try BackupChecks.noteRead(.all, at: "d", start: day(2), in: &$0) }
    try reportDamage(on: 1)
    #expect(site.view.damageResult(at: site.destination) == nil)
  }

  @Test mutating func aDamagedSnapshotOfAnotherClusterNeverExpires() throws {
    site.save("rows", day: 1) {
      $0.cluster = "other"
      $0.markedDamagedAt = BackupSite.day(2)
    }
    site.save("rows", day: 3)
    site.recordSuccess("rows", day: 3)
    #expect(try expired(on: 400) == [])
  }

  @Test mutating func lostDataIsRestoredFromAnEmptySnapshotOnlyOnRequest() throws {
    site.save("rows", day: 1)
    site.save("rows", day: 2) { $0.isEmpty = true }
    var record = try #require(site.view.volume("rows"))
    record.hold = .lost
    site.view.set(record)
    let request = RestoreRequest(.lost)
    let choice = SnapshotChoice(site.snapshots, for: request, in: site.view)
    let error = #expect(throws: WarrenError.self) {
      _ = try RestorePlan([record], for: request, choice, from: site.listing, DataGraph(site.view), in: site.view)
    }
    #expect(error?.message.contains("--at \(day(1).inWholeSeconds)") == true)
  }
}
