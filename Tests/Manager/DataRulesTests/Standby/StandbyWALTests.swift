import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

@Suite struct StandbyWALTests {
  private let site: StandbySite
  private var streamed = StandbyPolicy()

  init() throws {
    site = try StandbySite()
    streamed.streamsWAL = true
  }

  @Test func theKeyIsRefusedForAnotherDatabase() {
    site.refuses("only for PostgreSQL") { try site.deploy { $0.standbys["/rows"] = streamed } }
    site.refuses("only for PostgreSQL") { try site.deploy { $0.defaultStandby = streamed } }
    site.refuses("only for PostgreSQL") { try site.enable { $0.wal = true } }
    #expect(site.group == nil)
  }

  @Test func aSidecarMayShareTheDatabasesVolume() throws {
    try site.deploy { $0.task.container.env = ["PGDATA=/rows"] }
    try site.deploy("sidecar", ["rows"]) { $0.standbys["/rows"] = streamed }
    #expect(site.group?.policy.streamsWAL == true)
  }

  @Test(arguments: [("postgres:17", true), ("ghcr.io/x/postgis", true), ("mysql", false), ("postgres-backup", false)])
  func aPlainStandbyOfPostgresGetsAHint(image: String, isHinted: Bool) throws {
    let text = try site.deploy {
      $0.task.container.image = image
      $0.standbys["/rows"] = StandbyPolicy()
    }
    #expect(text.contains("'wal: true'") == isHinted)
  }

  @Test func aChosenIntervalHoldsWhileTheLogStreams() throws {
    try site.deploy { $0.task.container.image = "postgres" }
    try site.enable { $0.wal = true }
    #expect(site.group?.policy == streamed)
    try site.enable { $0.interval = Duration.seconds(60).wire }
    try site.enable { $0.maxLoss = Duration.seconds(40).wire }
    #expect(site.group?.policy.keepsInterval == true)
    try site.enable { $0.wal = false }
    #expect(site.group?.policy.streamsWAL == false && site.group?.policy.keepsInterval == false)
  }
}
