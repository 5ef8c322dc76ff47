import ClusterModel
import Orchestration
import Testing

/// The time this many hours after midnight of Monday, 5 January 2026.
private func at(_ hours: Double) -> Timestamp { Timestamp(seconds: 1_767_571_200 + Int64(hours * 3600)) }

@Suite struct BackupTimingTests {
  private func isDue(_ now: Double, last: Double? = nil, failures: Int = 0) -> Bool {
    var record = BackupRecord("v", at: "d")
    record.attemptedAt = last.map(at)
    record.failures = failures
    return BackupTiming(JobSchedule("0 3 * * *"))?.isDue(record, since: at(0), now: at(now)) == true
  }

  @Test func aBackupIsDueOnceAtEachScheduledTime() {
    #expect(!isDue(2.99) && isDue(3))
    #expect(!isDue(26.99, last: 3) && isDue(27, last: 3))
  }

  @Test func severalMissedBackupTimesCauseOneBackup() { #expect(isDue(200, last: 3) && !isDue(201, last: 200)) }

  @Test func aFailedBackupIsRetriedAFewTimesAndThenWaitsForItsNextScheduledTime() {
    #expect(!isDue(3.01, last: 3, failures: 1) && isDue(3.04, last: 3, failures: 1))
    #expect(!isDue(26, last: 6, failures: 5) && isDue(27, last: 6, failures: 5))
  }

  @Test func aClockThatIsSetBackDoesNotStopBackups() { #expect(isDue(5, last: 90000) && !isDue(2.9, last: 3)) }

  @Test func volumesInOneGroupAreBackedUpTogetherUnlessAVolumeIsBeingMoved() {
    var destination = BackupDestination(id: "d", name: "d", repository: "/b")
    destination.meta.createdAt = at(0)
    var plan = BackupPlan(destination: destination, access: .init(repository: "/b", password: "p"), cluster: "c")
    plan.items = ["a", "b", "c"].map { .init(ClusterVolume(id: VolumeID($0), name: $0), policy: BackupPolicy(.copy)) }
    plan.items[2].group = "other"
    for index in 1...2 { plan.items[index].volume.meta.createdAt = at(4) }
    #expect(plan.due([:], now: at(5))?.items.map(\.volume.name) == ["a", "b"])
    plan.items[1].volume.transfer = .init(action: "moved", dataID: "x", term: 1)
    #expect(plan.due([:], now: at(5)) == nil)
    plan.items[1].volume.transfer = nil
    for index in 0...2 { plan.items[index].moment = "shared" }
    #expect(plan.due([:], now: at(5))?.items.count == 3)
  }
}

@Suite struct BackupRetentionTests {
  /// Returns the days whose snapshots are kept. `days` lists the snapshots in the order of their creation.
  private func kept(
    _ keep: String, of days: [Double], now: Double = 1000, change: (Double, inout BackupSnapshot) -> Void = { _, _ in }
  ) throws -> [Double] {
    let snapshots = days.map { day in
      var snapshot = BackupSnapshot(name: "v", kind: .copy, cluster: "c", time: at(day * 24))
      snapshot.id = "\(day)"
      change(day, &snapshot)
      return snapshot
    }
    let expired = try BackupRetention(keep).expired(of: snapshots, lastGood: "\(days.last ?? 0)", now: at(now * 24))
    return days.filter { day in !expired.contains { $0.id == "\(day)" } }
  }

  @Test func backupRetentionKeepsTheNewestSnapshotOfEachPeriod() throws {
    // Days 26 and 54 end January and February; 62 and 69 are Sundays.
    #expect(try kept("2d,3w,3m", of: (0...73).map(Double.init)) == [26, 54, 62, 69, 72, 73])
    #expect(try kept("2y", of: [-400, -20, -10, 1, 2]) == [-10, 2])
  }

  @Test func dailyRetentionKeepsTheNightlyBackupEvenIfAManualBackupFollowsOnTheSameDay() throws {
    #expect(try kept("1d", of: [0.1, 1.1, 1.5]) == [1.1, 1.5])
    #expect(try kept("1", of: [0.1, 1.1, 1.5]) == [1.5])
  }

  @Test func wronglyDatedSnapshotsDoNotCauseOtherSnapshotsToExpire() throws {
    #expect(try kept("2d", of: [1, 2, 5000, 5001], now: 4) == [1, 2, 5000, 5001])
    #expect(try kept("2d", of: [1, 2, -9000]) == [1, 2, -9000])
  }

  @Test func retentionDoesNotDeleteAGoodSnapshotInFavorOfAnEmptyOrIncompleteSnapshot() throws {
    #expect(try kept("1", of: [1, 2, 3, 4]) { $1.isEmpty = $0 > 2 } == [2, 4])
    #expect(try kept("2", of: [1, 2, 3, 4]) { $1.isIncomplete = $0 == 3 } == [2, 3, 4])
  }

  @Test(arguments: ["", "0d", "7d,", "7d,3d", "-1", "7x", "99999d", "d"]) func anInvalidRetentionPolicyIsRefused(
    text: String
  ) {
    #expect(throws: WarrenError.self) { try BackupRetention(text) }
  }
}
