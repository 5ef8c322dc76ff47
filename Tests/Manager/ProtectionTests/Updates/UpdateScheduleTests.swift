import ClusterModel
import ManagerCore
import Testing

@testable import ClusterStore
@testable import Conditions
@testable import Protection

@Suite struct UpdateScheduleTests {
  private var site = BackupSite()
  /// The day on which each update began, and its digest.
  private var updates: [String] = []
  private var day = 0

  private mutating func deploy(_ policy: ImageUpdatePolicy?) throws {
    site.run("db") { $0.imageUpdates = policy }
    var service = try site.view.findService("shop_db")
    service.imageDigests[1] = "old"
    site.view.set(service)
    site.view.set(ClusterStack(name: "shop"))
  }

  /// Lets one day pass for each digest that the tag has; nil means a registry outage. Each update fails with `fault`.
  private mutating func pass(_ digests: String?..., fault: String = "db exited") throws {
    for digest in digests {
      day += 1
      let now = BackupSite.day(Double(day))
      var answer = TagAnswer()
      answer.digest = digest ?? ""
      answer.outdatedDigests = digest == "old" || digest == "other platform" ? [] : ["old"]
      let results = UpdateSchedule.due(at: now, in: site.view).map {
        ImageChecks.Result(service: $0, outcome: digest == nil ? .failed("down") : .answered(answer))
      }
      var transaction = StoreTransaction(base: site.view)
      try UpdateSchedule.apply(results, ofStack: "shop", now: now, in: &transaction)
      if var operation = transaction.view.unfinishedOperation(.updateStack, of: "shop") {
        updates += operation.update?.changes.map { "\(day) \($0.newDigest)" } ?? []
        operation.update?.fault = fault
        operation.state = .failed
        operation.failure = .init(WarrenError(.failedPrecondition, "failed"))
        try StackUpdates.end(operation, now: now, in: &transaction)
        try transaction.put(operation)
      }
      site.view = transaction.view
    }
  }

  private var check: ImageCheck? { site.view.stack("shop")?.imageChecks.first }
  private let daily = ImageUpdatePolicy(schedule: JobSchedule("@daily"))

  @Test mutating func aServiceWithoutAnImageUpdatePolicyIsNeverCheckedForNewImages() throws {
    try deploy(nil)
    #expect(UpdateSchedule.due(at: BackupSite.day(9), in: site.view).isEmpty)
  }

  @Test mutating func anAutomaticUpdateDeploysANewImageOnlyOnceTheImageReachesTheMinimumAge() throws {
    try deploy(daily)
    try pass("old", "other platform", "other platform", "withdrawn", "new", "new")
    #expect(updates == ["6 new"])
  }

  @Test mutating func aScheduledUpdateDoesNotRetryAFailedDigest() throws {
    try deploy(daily)
    try pass("bad", "bad", "bad")
    #expect(check?.failure != nil)
    try pass("old", "bad", "bad", "next", "next")
    #expect(updates == ["2 bad", "8 next"])
  }

  @Test mutating func anImageUpdateThatFailsForAnUnrelatedReasonIsRetriedAndKeepsItsFirstFailureTime() throws {
    try deploy(daily)
    try pass("new", "new", "new", fault: "")
    #expect(updates == ["2 new", "3 new"])
    #expect(check?.failure?.at == BackupSite.day(2))
  }

  @Test mutating func aRegistryOutageMakesTheImageStateUnknownAndStartsNoUpdate() throws {
    try deploy(daily)
    try pass("new", nil, nil)
    #expect(check?.state == .unknown && updates.isEmpty)
    #expect(check?.failingSince == BackupSite.day(2))
  }

  @Test mutating func theNotifyPolicyAnnouncesEachNewImageOnce() throws {
    try deploy(ImageUpdatePolicy())
    try pass("old", "new", nil, "new")
    #expect(check?.announcedAt == BackupSite.day(2))
    try pass("next")
    #expect(check?.announcedAt == BackupSite.day(5) && updates.isEmpty)
  }

  @Test mutating func anImageThatIsRebuiltDailyIsReportedAsPostponedAndNeverDeployedTooEarly() throws {
    func postponed() -> Bool {
      let inputs = ConditionInputs(view: site.view, now: BackupSite.day(Double(day)))
      return UpdateConditions.find(inputs).contains { $0.kind == "update-postponed" }
    }
    try deploy(daily)
    try pass("old", "a", "b", "c")
    #expect(!postponed())
    try pass("d")
    #expect(postponed() && updates.isEmpty)
    try pass("d")
    #expect(!postponed() && updates == ["6 d"])
  }
}
