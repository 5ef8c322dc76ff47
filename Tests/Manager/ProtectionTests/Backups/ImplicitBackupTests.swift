import ClusterModel
import Testing

@testable import ClusterStore
@testable import Conditions
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Protection

/// Absolute paths and network volumes that have no backup setting.
@Suite struct ImplicitBackupTests {
  private var site = BackupSite()

  private var items: [BackupPlan.Item] { BackupCoverage(site.view).covered(by: site.destination).map(\.item) }
  private var saved: [String] { items.map(\.volume.name) }
  private var leftOut: [String] {
    let conditions = BackupConditions.find(ConditionInputs(view: site.view, now: BackupSite.day(0)))
    return conditions.filter { $0.kind == "backup-left-out" }.map(\.nextStep)
  }

  /// Runs the service `key` on the node, with the NFS volume `media`.
  private mutating func runOnShare(_ key: String, on node: NodeID) throws {
    site.run(key, ["media:/media"])
    var record = try #require(site.view.volume("media"))
    record.nodeID = nil
    record.options = VolumeOptions(["type": "nfs", "device": "nas:/media"])
    site.view.set(record)
    var task = try #require(site.view.task(TaskID(key)))
    site.view.remove(task)
    task.nodeID = node
    site.view.set(task)
  }

  /// The names that a restore brings back, if n1 has reported these paths.
  private func restored(_ request: RestoreRequest, _ paths: [String: NodeData.PathState] = [:]) throws -> [String] {
    var listing = site.listing
    var data = NodeData()
    data.paths = paths
    listing.survey.nodes["n1"] = data
    let plan = try RestorePlan(request, from: listing, in: site.view)
    var confirmed = request
    confirmed.choices = plan.choices
    #expect(try RestorePlan(confirmed, from: site.listing, in: site.view).choices == plan.choices)
    return plan.items.map { $0.record.name + ($0.isOnlyIfMissing ? " if missing" : "") }
  }

  @Test mutating func aWrittenPathIsSavedAtTheMomentOfItsServicesAndJoinsNoGroups() {
    site.run("one", ["a:/a", "/srv/files:/files", "/srv/media:/media:ro"])
    site.run("two", ["b:/b", "/srv/files:/files"])
    site.run("three", ["c:/c"])
    #expect(saved == ["a", "b", "c", "/srv/files"] && leftOut.isEmpty)
    #expect(items.map(\.moment) == ["a", "a", "c", "a"] && Set(items.map(\.group)).count == 4)
  }

  @Test(arguments: ["/", "/run/app", "/srv/app.sock", "/var/lib", "/var/lib/docker/volumes", "/var/lib/warren", "/b"])
  mutating func systemPathsAndTheRepositoryAreExcluded(path: String) {
    site.run("agent", ["\(path):/host"])
    #expect(saved.isEmpty && leftOut.isEmpty)
  }

  @Test mutating func aPathIsStillSavedWhileItsStackIsDown() throws {
    site.run("app", ["/srv/files:/files"])
    site.view.remove(try #require(site.view.service("app")))
    #expect(saved == ["/srv/files"])
  }

  @Test(arguments: [BackupPolicy.Method.off, .live, nil])
  mutating func anInnerPathIsSavedByItselfUnlessASettingSavesTheOuterOne(method: BackupPolicy.Method?) {
    site.run("app", ["/srv/files:/files", "/srv/files/db:/db"]) {
      $0.backups["/files"] = method.map { BackupPolicy($0) }
    }
    #expect(saved.contains("/srv/files/db") == (method != .live) && leftOut.isEmpty)
  }

  @Test mutating func aNodeOfThePreviousReleaseKeepsItsPlanAndThePathIsReported() throws {
    site.run("app", ["rows:/rows", "/srv/files:/files"])
    var node = try #require(site.view.node("n1"))
    node.description.featureLevel = .previous
    site.view.set(node)
    #expect(saved == ["rows"] && leftOut.map { $0.contains("upgrade") } == [true])
    let runs = try BackupRun.select(destination: "", volume: "", stack: "", in: site.view)
    #expect(runs.flatMap(\.leftOut).map(\.item.volume.name) == ["/srv/files"])
  }

  @Test mutating func aNetworkVolumeIsSavedByItsWritersNodeAndNeedsAChoiceIfThereAreSeveral() throws {
    try runOnShare("one", on: "n2")
    #expect(items.map(\.volume.nodeID) == ["n2"] && BackupCoverage(site.view, on: "n1").entries.isEmpty)
    var report = BackupRecord("media", at: "d")
    report.succeed(at: BackupSite.day(1))
    for node: NodeID in ["n1", "n2"] {
      try site.update { try BackupReports.store([report], from: node, in: &$0) }
      #expect((site.view.lastBackup(of: "media") != nil) == (node == "n2"))
    }
    try runOnShare("two", on: "n1")
    #expect(saved.isEmpty && leftOut.map { $0.contains("backup: {live: true}") } == [true])
    try site.update { _ = try BackupRecords.setBackupPolicy(BackupPolicy(.live), of: "media", in: &$0) }
    #expect(saved == ["media"] && leftOut.isEmpty && site.view.volume("media")?.nodeID == nil)
  }

  @Test mutating func aPathIsRestoredOnlyByNameOrWhereItIsMissing() throws {
    site.run("app", ["rows:/rows", "/srv/files:/files"])
    site.save("rows", day: 1)
    site.save("/srv/files", day: 1) { $0.id = "path" }
    for request in [RestoreRequest(.stack, name: "shop"), RestoreRequest(.volume, name: "rows")] {
      #expect(try restored(request) == ["rows"])
      #expect(try restored(request, ["/srv/files": .hasContent]) == ["rows"])
      #expect(try restored(request, ["/srv/files": .missing]) == ["/srv/files if missing", "rows"])
    }
    let named = RestoreRequest(.volume, name: "n1:/srv/files")
    #expect(try restored(named, ["/srv/files": .hasContent]) == ["/srv/files", "rows"])
  }

  @Test mutating func anOldSnapshotOfAMissingDirectoryDoesNotReplaceANewerOneInsideIt() throws {
    site.run("app", ["/srv:/srv", "/srv/db:/db"])
    site.save("/srv", day: 1)
    site.save("/srv/db", day: 2)
    let missing: [String: NodeData.PathState] = ["/srv": .empty, "/srv/db": .missing]
    #expect(try restored(RestoreRequest(.stack, name: "shop"), missing) == ["/srv/db if missing"])
  }

  @Test mutating func aNetworkVolumeIsRestoredOnlyIntoANewVolume() throws {
    try runOnShare("one", on: "n1")
    site.save("media", day: 1)
    var request = RestoreRequest(.volume, name: "media")
    let refusal = #expect(throws: WarrenError.self) { try restored(request) }
    #expect(refusal?.message.contains("--as NEW") == true)
    request.newName = "copy"
    #expect(try restored(request) == ["copy"])
  }
}
