import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerTestKit

struct SharedPathForecastTests {
  private func database(isShort: Bool = true, _ failover: StandbyPolicy.Failover? = nil) -> ServiceSpec {
    var spec = ForecastSite.database(failover)
    spec.task.container.mounts = [Mount(kind: .bind, source: "/nfs/db", target: "/d")]
    spec.task.container.mounts[0].createsSource = isShort
    return spec
  }

  @Test(arguments: [nil, StandbyPolicy.Failover.auto])
  func theLossOfTheNodeThatExportsAPathStopsItsServices(failover: StandbyPolicy.Failover?) throws {
    var site = try ForecastSite()
    var spec = database(isShort: false, failover)
    spec.task.placement.constraints = ["node.id!=n5"]
    try site.deployOnShare(spec, server: "n5")
    let effect = try site.effect(on: "db", ofLosing: "n5")
    #expect(effect.summary == "stops: data")
    #expect(effect.reason.contains("exports"))
  }

  @Test(arguments: [true, false]) func aWriterWaitsForALostNodeAndMovesInADrain(isShort: Bool) throws {
    var site = try ForecastSite()
    try site.deployOnShare(database(isShort: isShort))
    let effect = try site.effect(on: "db")
    #expect(effect.summary == "stops: data")
    #expect(effect.reason.contains("may only be cut off") && effect.advice.contains("failover: auto"))
    #expect(try site.effect(on: "db", isDrain: true).summary == "moves")
  }

  @Test(arguments: [true, false]) func anAutomaticStandbyFailsOverWithNoWritesAtStake(isShort: Bool) throws {
    var site = try ForecastSite()
    try site.deployOnShare(database(isShort: isShort, .auto))
    let group = try site.copyStandby(age: .zero)
    let effect = try site.effect(on: "db")
    #expect(effect.summary == "fails-over", "\(effect.reason)")
    #expect(effect.nodeIds == [group.standbyNode?.rawValue])
    #expect(!effect.hasWritesAtStake)
  }
}
