import ClusterModel
import Restic
import Testing

@testable import ClusterStore
@testable import Conditions
@testable import Protection

/// What a backup, a check or a schedule has not covered is reported.
@Suite struct BackupGapTests {
  private var site = BackupSite()

  private func leftOut(stack: String = "shop") throws -> [String] {
    try BackupRun.select(destination: "", volume: "", stack: stack, in: site.view).flatMap(\.leftOut)
      .map { "\($0.item.volume.backupName): \($0.leftOutReason)" }
  }

  private func conditions(day: Double = 0) -> [Condition] {
    let inputs = ConditionInputs(view: site.view, now: BackupSite.day(day))
    return BackupConditions.find(inputs) + OverdueConditions.find(inputs)
  }

  private mutating func read(_ subset: Restic.Subset, day: Double = 0, fails: Bool = false) throws {
    try site.update { _ in }
    try site.update { transaction in
      if fails { return try BackupChecks.noteFailedRead(subset, error: "cannot reach", at: "d", in: &transaction) }
      try BackupChecks.noteRead(subset, at: "d", start: BackupSite.day(day), in: &transaction)
    }
  }

  private var checkAdvice: String? { conditions().first { $0.kind == "backup-check-failed" }?.nextStep }

  @Test mutating func aBackupOfEverythingNamesAStackThatNoDestinationCovers() throws {
    site.run("app", ["rows:/rows"])
    site.destination.stack = "blog"
    site.view.set(site.destination)
    #expect(try leftOut(stack: "").map { $0.hasPrefix("rows: no destination covers it") } == [true])
    #expect(conditions().map(\.kind).contains("backup-left-out"))
  }

  @Test mutating func aFailedReadOfAllDataIsClearedOnlyByReadingAllOfIt() throws {
    try read(Restic.Subset(1, of: 2))
    try read(.all, fails: true)
    #expect(checkAdvice == "warren backup check nightly --read-data")
    try read(Restic.Subset(2, of: 2))
    try read(Restic.Subset(1, of: 2))
    #expect(checkAdvice != nil)
    try read(Restic.Subset(2, of: 2))
    #expect(checkAdvice == nil)
  }

  @Test mutating func aFailedReadOfOnePartIsClearedByReadingThatPart() throws {
    try read(Restic.Subset(1, of: 3), fails: true)
    #expect(checkAdvice != nil)
    try read(Restic.Subset(1, of: 3))
    #expect(checkAdvice == nil)
  }

  @Test mutating func aScheduledCheckOrPruneThatNeverEndsIsReported() throws {
    site.destination.verifyEvery = .seconds(30 * 86_400)
    site.view.set(site.destination)
    try read(Restic.Subset(1, of: 30))
    try site.update { transaction in
      var state = transaction.view.backupRecord(BackupRecord.state, at: "d")
      state.succeed(at: BackupSite.day(2))
      try transaction.put(state)
    }
    let upkeep = ["backup-check-overdue", "backup-pruning-overdue"]
    #expect(conditions(day: 2).map(\.kind).filter(upkeep.contains).isEmpty)
    #expect(conditions(day: 6).map(\.kind).filter(upkeep.contains) == upkeep)
  }
}
