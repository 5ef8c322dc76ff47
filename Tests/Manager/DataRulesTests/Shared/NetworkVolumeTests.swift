import ClusterModel
import Orchestration
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// The standby of an NFS volume, which `db` writes to and `web` reads.
@Suite struct NetworkVolumeTests {
  private var stacks: StackFixture

  init() throws {
    stacks = try StackFixture()
    for id: NodeID in ["n2", "n3"] { try stacks.addWorker(id) }
  }

  private var volume: ClusterVolume { get throws { try stacks.view.findVolume("rows") } }

  private mutating func deploy(writers: Int = 1, standby: StandbyPolicy?) throws {
    let db = StackFixture.service("db") {
      $0.mode = .replicated(replicas: writers)
      $0.task.container.mounts = [Mount(kind: .volume, source: "rows", target: "/d")]
      $0.standbys["/d"] = standby
    }
    let web = StackFixture.service("web") {
      $0.mode = .replicated(replicas: 3)
      $0.task.container.mounts = [Mount(kind: .volume, source: "rows", target: "/d", readOnly: true)]
    }
    var volume = ClusterVolume(id: "", name: "rows")
    volume.options = VolumeOptions(["type": "nfs", "o": "addr=192.0.2.1", "device": ":/rows"])
    var request = stacks.request(.init(services: [db, web]))
    request.volumes = [volume.wire]
    try stacks.commit(request)
    try stacks.settle()
  }

  @Test(arguments: [false, true]) mutating func aStandbyTiesOnlyTheWriterToANodeUntilItIsRemoved(isLate: Bool) throws {
    try deploy(standby: isLate ? nil : StandbyPolicy())
    let tasks = try stacks.runningTasks(of: "db")
    #expect(try volume.nodeID == (isLate ? nil : tasks.first?.nodeID))
    try deploy(standby: StandbyPolicy())
    #expect(try volume.nodeID != nil && volume.nodeID == tasks.first?.nodeID)
    #expect(try volume.shared?.spreadUsers == ["web"])
    #expect(try stacks.runningTasks(of: "db").map { Ties(of: $0, service: nil).hold(against: .loss) } == [true])
    #expect(try Set(stacks.runningTasks(of: "web").map(\.nodeID)).count == 3)

    try stacks.cluster.update { _ = try StandbyPolicies.removeStandby(of: "rows", force: false, in: &$0) }
    try stacks.settle()
    #expect(try volume.nodeID == nil && volume.shared == nil)
    #expect(
      try stacks.runningTasks(of: "db").filter { !Ties(of: $0, service: nil).hold(against: .loss) }.map(\.id)
        == tasks.map(\.id))
  }

  @Test mutating func aStandbyIsRefusedForSeveralWriters() throws {
    try deploy(writers: 2, standby: nil)
    let declared = #expect(throws: WarrenError.self) { try deploy(writers: 2, standby: StandbyPolicy()) }
    #expect(declared?.description.contains(ClusterVolume.spreadObstacle) == true)
    var transaction = StoreTransaction(base: stacks.view)
    let sealer = stacks.sealer
    let asked = #expect(throws: WarrenError.self) {
      try StandbyPolicies.setStandby(.init(), of: "rows", sealer: sealer, now: .epoch, in: &transaction)
    }
    #expect(asked?.description.contains(ClusterVolume.spreadObstacle) == true)
    #expect(try volume.nodeID == nil)
  }
}
