import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import NodeMembership

/// `cluster restore --from` of a cluster whose manager n1 has the volume `rows`.
@Suite struct SurvivingWorkerTests {
  private var site = BackupSite()

  init() throws {
    site.run("db", ["rows:/rows"])
    var manager = try #require(site.view.node("n1"))
    manager.roles = [.manager, .worker]
    manager.memberID = 1
    site.view.set(manager)
  }

  @Test mutating func theOperatorIsAskedOnlyIfAWorkerHasData() throws {
    try MachineLoss.requireNoWorkerWithData(in: site.view)
    site.view.set(ClusterVolume(id: "files", path: "/srv/files", on: "n2"))
    let refusal = #expect(throws: WarrenError.self) { try MachineLoss.requireNoWorkerWithData(in: site.view) }
    #expect(refusal?.message.contains("n2; if any of them has survived, add --keep-workers") == true)
  }

  @Test mutating func theBackupIsNotPreferredToAStandbyOnASurvivingWorker() throws {
    var group = StandbyGroup(id: "g", primary: "n1")
    group.members = ["rows": "rows"]
    group.standbyNode = "n2"
    site.view.set(group)
    let before = site.view
    #expect(throws: WarrenError.self) { try MachineLoss.requireNoWorkerWithData(in: before) }
    var node = ClusterNode(id: "new", roles: [.manager, .worker], description: .init(hostname: "new"))
    let heir = MachineLoss(node: node, keepsWorkers: true, request: RestoreRequest(.lost))
    #expect(throws: WarrenError.self) { try heir.requireNoReplacedStandby(in: before) }
    node.roles = [.manager]
    let refounding = Refounding(manager: "new", runsContainers: false, now: BackupSite.day(1), backup: .epoch)
    for keepsWorkers in [true, false] {
      let loss = MachineLoss(node: node, keepsWorkers: keepsWorkers, request: RestoreRequest(.lost))
      try loss.requireNoReplacedStandby(in: before)
      #expect(loss(try refounding(before), before: before).volume("rows")?.hold == (keepsWorkers ? nil : .lost))
    }
  }
}
