import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Protection

@Suite struct StandbyWALTests {
  private let site: StandbySite
  private var streamed = StandbyPolicy()

  init() throws {
    site = try StandbySite()
    streamed.wal = .required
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
    #expect(site.group?.policy.wal == .required)
  }

  /// Deploys the service, and lets its task run the new revision.
  @discardableResult private func run(
    _ policy: StandbyPolicy = .init(), _ change: (inout ContainerSpec) -> Void = { _ in }
  )
    throws -> String
  {
    let text = try site.deploy {
      $0.task.container.image = "postgres:17"
      $0.standbys["/rows"] = policy
      change(&$0.task.container)
    }
    var task = try #require(site.view.task("db.1"))
    task.spec = try #require(site.view.service("db")).spec.task
    site.view.set(task)
    try site.align()
    return text
  }

  private func claim(_ counter: UInt64, inSync: Bool, from node: NodeID = "n1", late: UInt64 = 0) throws -> Bool {
    let group = try #require(site.group)
    let state = CommitState(generation: group.generation - late, counter: counter, isInSync: inSync)
    return try site.update { try StandbyServers.store(state, of: group.id, from: node, in: &$0) }
  }

  @Test(arguments: [("postgres:17", true), ("ghcr.io/x/postgis", true), ("mysql", false), ("postgres-backup", false)])
  func anUnchangedPostgresGetsAStandbyServer(image: String, hasServer: Bool) throws {
    let text = try run { $0.image = image }
    #expect(text.contains("standby server") == hasServer && site.group?.waitsForStandby == hasServer)
  }

  @Test func theServerHasNoAccessBeyondItsData() throws {
    try run {
      $0.mounts += [Mount(kind: .bind, source: "/run/x", target: "/x"), Mount(kind: .tmpfs, target: "/t")]
      $0.devices = ["/dev/sda"]
      $0.capAdd = ["SYS_ADMIN"]
      $0.options.sharesHostPID = true
      $0.options.dockerAPIPaths = ["/docker.sock"]
    }
    let spec = try #require(site.group?.server?.spec)
    #expect(spec.network == .none && spec.container.mounts.map(\.target) == ["/t", "/rows"])
    #expect(spec.container.devices + spec.container.capAdd == [] && spec.container.options == ContainerOptions())
  }

  @Test func anUpdateReachesTheServerOnlyOnceItsTaskRuns() throws {
    try run()
    var task = try #require(site.view.task("db.1"))
    task.status.state = .starting
    site.view.set(task)
    try run { $0.args = ["broken"] }
    #expect(site.group?.server?.spec.container.args == [])
  }

  @Test(arguments: ["manual", "async", "distant"]) func eachChangeOfWaitingBeginsAGeneration(cause: String) throws {
    try run()
    let generation = try #require(site.group?.generation)
    switch cause {
    case "manual": try site.enable { $0.failover = .manual }
    case "async": try site.enable { $0.wal = true }
    default:
      try site.enable { $0.failover = .auto }
      var report = ReplicaReport()
      report.roundTrip = .milliseconds(6)
      let reports = [try #require(site.group).id: report]
      try site.update { try StandbyWatch(reports: reports, now: site.now).apply(to: &$0) }
    }
    #expect(site.group?.waitsForStandby == false && site.group?.generation == generation + 1)
    try site.enable { $0.walMode = .sync }
    #expect(site.group?.waitsForStandby == (cause != "manual"))
  }

  @Test func aLateOrForeignClaimIsNotStored() throws {
    try run()
    #expect(try claim(5, inSync: false) && claim(5, inSync: false))
    #expect(try !claim(4, inSync: true) && !claim(6, inSync: true, from: "n2") && !claim(6, inSync: true, late: 1))
    #expect(try claim(6, inSync: true))
    var group = try #require(site.group)
    group.promotion = .init(operation: "promotion")
    site.view.set(group)
    #expect(try !claim(7, inSync: false) && site.group?.commits?.isInSync == true)
  }

  @Test func aStandbyIsInSyncOnlyIfBothNodesSaySo() throws {
    try run()
    #expect(try claim(1, inSync: true))
    let group = try #require(site.group)
    var replica = Replica(epoch: 1, generation: group.generation)
    replica.isFenced = true
    #expect(!group.isInSync(replica))
    replica.commits = group.commits
    #expect(group.isInSync(replica))
    #expect(try claim(2, inSync: false) && site.group?.isInSync(replica) == false)
  }

  @Test func anIntervalChoosesCopiesUnlessWALIsSet() throws {
    try run()
    try site.enable { $0.interval = Duration.seconds(60).wire }
    #expect(site.group?.server == nil)
    try site.enable { $0.walMode = .required }
    try site.enable { $0.interval = Duration.seconds(600).wire }
    #expect(site.group?.server != nil)
  }

  @Test mutating func copiesStandInWhileANodeRunsThePreviousRelease() throws {
    streamed.interval = .seconds(3600)
    try run(streamed)
    try site.node("n1") { $0.description.featureLevel = .previous }
    #expect(site.group?.server == nil && site.group?.policy.interval == .seconds(60))
    streamed.failover = .auto
    streamed.maxLoss = .seconds(40)
    try run(streamed)
    #expect(site.group?.policy.interval == .seconds(20))
  }

  @Test func aStoredPolicyOfThePreviousReleaseKeepsItsMeaning() throws {
    #expect(try StandbyPolicy(wire: .with { $0.wal = true }).wal == .async)
    #expect(try StandbyPolicy(wire: .init()).wal == .off)
  }
}
