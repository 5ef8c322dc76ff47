import ClusterModel
import Testing
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import Forecast
@testable import ManagerTestKit

/// Nothing is stopped for a drain or a move that cannot finish.
struct SafeDrainTests {
  private var site: ForecastSite

  init() throws { site = try ForecastSite() }

  private func obstacles(draining service: String, movesVolumes: Bool = false) throws -> [String] {
    let node = try site.home(of: service).rawValue
    return try LossForecast.loss(of: node, isDrain: true, movesVolumes: movesVolumes, onlyHarm: true, site.inputs)
      .drainObstacles
  }

  @Test mutating func dataInUseIsAnObstacleUnlessItMoves() throws {
    try site.deploy(ForecastSite.database(), ForecastSite.web(3), StackFixture.service("agent") { $0.mode = .global })
    #expect(try obstacles(draining: "db") == ["db would stay: it uses volume rows on \(try site.home(of: "db"))"])
    #expect(try obstacles(draining: "db", movesVolumes: true).isEmpty)
  }

  @Test mutating func aVolumeDoesNotMoveToANodeWithoutRoomForItsService() throws {
    try site.deploy(
      ForecastSite.database(megabytes: 600), ForecastSite.web(2) { $0.task.reservations.memoryBytes = 600 << 20 })
    let volume = try #require(site.view.volume(named: "rows"))
    let error = #expect(throws: WarrenError.self) { try VolumeMovePlan(moving: volume, to: nil, in: site.view) }
    #expect(error?.message.contains("db would not start on node") == true)
    #expect(try obstacles(draining: "db", movesVolumes: true).count == 1)
  }

  @Test mutating func aTaskGoesOnlyToANodeThatHasItsPath() throws {
    let mount = Mount(kind: .bind, source: "/srv/media", target: "/m", readOnly: true)
    try site.deploy(ForecastSite.web { $0.task.container.mounts = [mount] })
    let home = try site.home(of: "web")
    let others = site.view.nodes.map(\.id).filter { $0 != home }.sorted()
    let paths = PathSurvey.requiredPaths(in: site.view)
    func record(missingOn nodes: [NodeID]) throws {
      let answers = site.view.nodes.map { ($0.id, nodes.contains($0.id) ? paths : []) }
      try site.stacks.cluster.update {
        try PathSurvey.record(Dictionary(uniqueKeysWithValues: answers), of: paths, in: &$0)
      }
    }
    try record(missingOn: others)
    #expect(try site.effect(on: "web").reason.contains("/srv/media does not exist there"))
    #expect(try obstacles(draining: "web").count == 1)
    try record(missingOn: [others[0]])
    #expect(try site.effect(on: "web").nodeIds == [others[1].rawValue])
    // The task's own node then reports the missing path.
    try record(missingOn: others + [home])
    #expect(site.view.nodes.allSatisfy { $0.missingPaths.isEmpty })
  }
}
