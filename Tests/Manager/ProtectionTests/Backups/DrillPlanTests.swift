import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Protection

@Suite struct DrillPlanTests {
  private var site = BackupSite()

  init() {
    site.run("db", ["rows:/rows"])
    site.save("rows", day: 1)
  }

  private func plan() throws -> DrillPlan {
    try DrillPlan(of: "shop", as: "drill-1", from: site.destination, site.listing, in: site.view)
  }

  @Test mutating func aRestoreDrillCannotWriteToLiveDataOrReachExternalNetworks() throws {
    site.run("web", ["/srv/www:/www", "/etc/localtime:/etc/localtime", "/etc/ssl:/ssl:ro", "rows:/rows:ro"]) {
      $0.task.ports = [PublishedPort(hostPort: 80, containerPort: 80)]
      $0.task.networks = [NetworkAttachment(name: "proxy", aliases: ["web"], address: IPv4Address("10.9.0.2"))]
      $0.task.container.labels = ["traefik.enable": "true"]
      $0.labels["traefik.enable"] = "true"
      $0.startsAfter = ["shop_db"]
      $0.mode = .replicated(replicas: 3)
    }
    let plan = try plan()
    let web = try #require(plan.services.first { $0.spec.name == "drill-1_web" })
    let mounts = web.spec.task.container.mounts
    #expect(mounts.filter { !$0.readOnly }.allSatisfy { $0.kind == .volume && $0.source.hasPrefix("drill-1_") })
    #expect(mounts.last?.source == plan.volumes.first { $0.source == "rows" }?.record.name)
    #expect(web.spec.task.ports.isEmpty && web.spec.labels.count == 2)
    #expect(web.spec.task.container.labels == [Drill.label: "drill-1"])
    #expect(web.spec.task.networks.allSatisfy { $0.name.hasPrefix("drill-1_") && $0.address == nil })
    #expect(web.spec.task.networks.first?.aliases == ["web", "shop_web"])
    #expect(web.spec.startsAfter == ["drill-1_db"])
    #expect(web.spec.mode.replicas == 1)
    #expect(web.caveats == ["no backup covers its /www"])
  }

  @Test mutating func anUpdateRehearsalCopiesWritableDataAndSkipsServicesThatCannotBeIsolated() throws {
    site.run("web", ["/srv/www:/www", "/media:/media:ro"])
    let plan = try DrillPlan(rehearsing: "shop", as: "drill-1", in: site.view)
    #expect(Set(plan.volumes.map(\.original?.name)) == ["rows", "/srv/www"])
    #expect(plan.services.flatMap(\.spec.task.container.mounts).filter { $0.kind == .bind }.map(\.readOnly) == [true])
    site.run("gpu") { $0.task.container.devices = ["nvidia.com/gpu=all"] }
    let rest = try DrillPlan(rehearsing: "shop", as: "drill-1", in: site.view)
    #expect(rest.leftOut == ["shop_gpu": "it uses devices"] && rest.services.count == plan.services.count)
  }

  @Test mutating func aRestoreDrillSkipsServicesThatCannotBeIsolated() throws {
    site.run("root") { $0.task.container.options.isPrivileged = true }
    var step = LifecycleHook(command: ["true"])
    step.isPrivileged = true
    site.run("step") { $0.task.container.options.preStart = [step] }
    site.run("host") { $0.task.network = .host }
    site.run("vpn") { $0.task.container.capAdd = ["NET_ADMIN"] }
    site.run("client") { $0.task.networkOf = "shop_vpn" }
    site.run("job") { $0.schedule = JobSchedule("0 3 * * *") }
    site.run("socket", ["/var/run/db.sock:/db.sock:ro"])
    site.run("writer", ["/srv/run:/run"])
    site.run("above", ["/srv:/srv:ro"])
    let plan = try plan()
    #expect(plan.services.map(\.original.spec.name) == ["shop_db", "shop_writer"])
    #expect(plan.skipped.count == 8)
  }

  @Test mutating func aRestoreDrillMountsANestedPathFromTheBackupOfItsParentDirectory() throws {
    site.run("web", ["/srv/www:/www"]) { $0.backups = ["*": BackupPolicy(.copy)] }
    site.run("reader", ["/srv/www/images:/images:ro"])
    site.save("/srv/www", day: 2)
    let plan = try plan()
    let subpaths = plan.services.flatMap(\.spec.task.container.mounts).map(\.subpath)
    #expect(subpaths == ["", "files/images", "files"])
    #expect(plan.volumes.count == 2)
  }

  @Test mutating func aRestoreDrillTestsAPathWithoutABackupSettingOnceItIsSaved() throws {
    site.run("web", ["/srv/www:/www"])
    site.save("/srv/www", day: 2)
    #expect(try plan().services.last?.restored == ["n1:/srv/www"])
  }

  @Test mutating func aRestoreDrillFailsIfAVolumeHasNoBackup() {
    site.run("web", ["files:/files"])
    #expect(throws: WarrenError.self) { _ = try plan() }
  }

  @Test mutating func aRestoreDrillFailsIfTheLatestBackupIsEmptyButAnEarlierBackupHadData() {
    site.run("web", ["files:/files"])
    site.save("files", day: 1.5)
    site.save("rows", day: 2) { $0.isEmpty = true }
    let error = #expect(throws: WarrenError.self) { _ = try plan() }
    #expect(error?.message.contains("restore rows --at \(BackupSite.day(1).inWholeSeconds)") == true)
  }

  @Test mutating func aRestoreDrillFailsIfAllBackupsAreEmpty() {
    site.snapshots[0].isEmpty = true
    #expect(throws: WarrenError.self) { _ = try plan() }
  }

  @Test mutating func aRestoreDrillFailsIfTheLatestBackupIsMissingEvenIfAnOlderBackupExists() {
    site.recordSuccess("rows", day: 2)
    #expect(throws: WarrenError.self) { _ = try plan() }
  }

  @Test mutating func aRestoreDrillCountsADatabaseDumpAsUntestedUnlessACommandLoadsTheDump() throws {
    site.save("rows", day: 2) { $0.kind = .dump }
    let service = try #require(try plan().services.first)
    #expect(service.spec.task.container.mount(at: DrillPlan.dumpDirectory) != nil)
    #expect(service.caveats.count == 1)
    #expect(try plan().untested(after: [service]).map(\.object.name) == ["rows"])
  }

  @Test mutating func aRestoreDrillCountsAVolumeAsTestedOnlyIfTheServiceThatUsesItWasChecked() throws {
    site.run("web", ["files:/files"])
    site.save("files", day: 1)
    let plan = try plan()
    let web = plan.services.filter { $0.original.spec.name == "shop_web" }
    #expect(plan.untested(after: web).map(\.object.name) == ["rows"])
    #expect(plan.untested(after: plan.services).isEmpty)
  }

  @Test mutating func aVerifyCommandAloneIsNoBackupSetting() {
    var policy = BackupPolicy(.copy)
    policy.verify = ["true"]
    policy.isVerifyOnly = true
    site.run("web", ["/srv/media:/media"]) { $0.backups = ["*": policy] }
    #expect(BackupCoverage(site.view).entries.filter(\.item.isImplicit).map(\.item.volume.name) == ["/srv/media"])
  }

  @Test mutating func aDrillOrRehearsalIsRefusedUnlessItsCopyCanAvoidAnOutdatedNode() throws {
    site.outdate("n1")
    for plan in [try plan(), try DrillPlan(rehearsing: "shop", as: "drill-1", in: site.view)] {
      let error = #expect(throws: WarrenError.self) { try plan.requireCurrentNodes() }
      #expect(error?.message.contains("node n1 runs a release older") == true)
    }
    site.run("web")
    let spec = try #require(site.view.task("web")).spec
    var second = ClusterTask(id: "web2", serviceID: "web", serviceName: "shop_web", slot: 2, revision: 1, spec: spec)
    second.nodeID = "n2"
    site.view.set(second)
    #expect(try plan().services.first { $0.original.id == "web" }?.node == "n2")
  }
}
