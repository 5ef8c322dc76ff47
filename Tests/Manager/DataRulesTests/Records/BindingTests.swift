import ClusterModel
import Orchestration
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// The table of bindings.
@Suite struct BindingTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func theVersionCounterOfAVolumeBindingIncreasesEvenIfTheClockGoesBack() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    let bindings = DataBindings(cluster.view)
    let counter = try #require(bindings.counter(of: .volume("shop_data")))
    #expect(bindings.nextCounter(of: .volume("shop_data"), at: .epoch) > counter)
  }

  @Test func choosingANodeForAPathIsRefusedIfTheReplicaHasOtherDataElsewhere() throws {
    let db = DataService("db", .path("/srv/db"), .volume("data"))
    try cluster.up(DataFile(db), from: .on(1))
    try cluster.up(DataFile(db, machine: 2))
    let refusal = try cluster.refusal { try cluster.choose(PathChoice(path: "/srv/db", user: "shop_db"), on: 2) }
    #expect(refusal.hasPrefix("shop_db.1 could run nowhere"))
    #expect(try cluster.find("shop_db").pins.isEmpty)
  }

  @Test func servicesConstrainedToDifferentNodesKeepSeparateDirectories() throws {
    for (name, machine) in [("one", 1), ("two", 2), ("one", nil), ("two", nil)] {
      try cluster.up(DataFile(DataService(name, .path("/srv/db")), machine: machine))
    }
    #expect(cluster.nodes(of: "shop_one") + cluster.nodes(of: "shop_two") == ["n1", "n2"])
  }

  @Test func replicasKeepTheirNodesWhenTheirPathIsRenamed() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db"), replicas: 2), stack: nil), from: .on(2))
    for machine in cluster.machines { cluster.judge.write("/srv/www", on: machine) }
    try cluster.up(DataFile(DataService("db", .path("/srv/www"), replicas: 2), stack: nil))
    #expect(cluster.nodes(of: "db") == ["n2", "n1"])
  }

  @Test func aReplicaLeftInSlotTwoAfterAScaleDownKeepsRunningUntilAnUpdateSucceeds() throws {
    try cluster.up(DataFile(DataService("db", replicas: 2), stack: nil))
    let first = try cluster.task(of: "db").id
    for machine in cluster.machines { machine.crash(first) }
    try cluster.settle()
    try cluster.scale("db", to: 1)
    try cluster.settle()
    var stuck = DataFile(stack: nil, machine: 9).spec(of: DataService("db", .volume("data")), from: .laptop)
    stuck.update.order = .startFirst
    try cluster.update("db", .with { $0.spec = stuck.wire })
    for _ in 0..<10 { try cluster.tick() }
    #expect(cluster.nodes(of: "db").count == 1)
    try cluster.up(DataFile(DataService("db", .volume("data")), stack: nil))
    #expect(try cluster.task(of: "db").slot == 1)
  }

  @Test(arguments: [DataService("db", .anonymous), DataService("db", .existingPath), DataService("db", image: "db:1")])
  func aCrashedReplicaKeepsItsDataWhenTheServiceIsScaledUpAndDown(service: DataService) throws {
    try cluster.up(DataFile(service, stack: nil))
    let data = cluster.data(of: "db")
    let first = try cluster.task(of: "db").id
    for machine in cluster.machines { machine.crash(first) }
    for replicas in [2, 1] {
      try cluster.scale("db", to: replicas)
      try cluster.settle()
    }
    #expect(cluster.data(of: "db") == data)
  }
}
