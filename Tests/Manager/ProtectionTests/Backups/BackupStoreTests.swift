import ClusterModel
import ClusterSecurity
import Testing

@testable import ClusterStore
@testable import Conditions
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Protection

@Suite struct BackupStoreTests {
  private var view = StoreView()
  private var destination = BackupDestination(id: "d", name: "nightly", repository: "/b")
  private let sealer = SecretSealer { [keys = SealingKeyring()] in keys }

  init() throws {
    view.set(Cluster(id: "c"))
    for id in ["n1", "n2"] { view.set(ClusterNode(id: NodeID(id), roles: [.worker], description: .init(hostname: id))) }
    let credentials = BackupCredentials(owner: .init(repository: "/b", password: "owner"), nodePassword: "node")
    destination.sealedCredentials = try sealer.seal(credentials, in: view)
    view.set(destination)
  }

  /// Adds a service on n1, in a stack of the same name, that mounts each volume at `/NAME`.
  private mutating func run(_ name: String, _ volumes: [String], backups: [String: BackupPolicy] = [:]) {
    var spec = ServiceSpec(name: name, task: TaskSpec(container: ContainerSpec(image: "app")))
    spec.backups = backups
    let service = ClusterService(id: ServiceID(name), spec: spec)
    var task = ClusterTask(
      id: TaskID(name), serviceID: service.id, serviceName: name, slot: 1, revision: 1, spec: spec.task)
    task.nodeID = "n1"
    for id in volumes {
      var volume = view.volume(VolumeID(id)) ?? ClusterVolume(id: VolumeID(id), name: id)
      volume.nodeID = "n1"
      volume.hasData = true
      volume.lastUsers.append(.init(service: name, stack: name))
      view.set(volume)
      task.volumes.append(VolumeBinding(volume, at: "/\(id)", pins: true))
    }
    view.set(service)
    view.set(task)
  }

  private var covered: [String] { BackupCoverage(view).covered(by: destination).map(\.item.volume.name) }
  private func hour(_ count: Int64) -> Timestamp { Timestamp(seconds: (20000 * 24 + count) * 3600) }

  private mutating func record(_ subject: String, _ change: (inout BackupRecord) -> Void = { _ in }) {
    var record = BackupRecord(subject, at: "d")
    record.meta = Meta(version: 1, createdAt: hour(0), updatedAt: hour(3))
    change(&record)
    view.set(record)
  }

  @Test mutating func volumesOfServicesThatShareAVolumeAreBackedUpTogether() throws {
    run("one", ["a", "c"])
    run("two", ["b", "c"])
    run("three", ["d"])
    let runs = try BackupRun.select(destination: "", volume: "a", stack: "", in: view)
    #expect(runs.flatMap(\.items).map(\.volume.name) == ["a", "b", "c"])
    destination.stack = "two"
    #expect(covered == ["b", "c"])
  }

  @Test mutating func aBackupReportIsIgnoredIfItIsFromTheWrongNodeOrTheAttemptHasEnded() throws {
    run("db", ["rows"])
    var started = BackupRecord("rows", at: "d")
    started.attemptedAt = hour(1)
    started.isRunning = true
    var saved = started
    saved.succeed(at: hour(1))
    var transaction = StoreTransaction(base: view)
    try BackupReports.store([saved], from: "n2", in: &transaction)
    #expect(transaction.view.lastBackup(of: "rows") == nil)
    try BackupReports.store([saved], from: "n1", in: &transaction)
    #expect(transaction.view.lastBackup(of: "rows") == hour(1), "although its record did not exist yet")
    try BackupReports.store([started], from: "n1", in: &transaction)
    #expect(transaction.view.backupRecords[saved.id]?.isRunning == false)
  }

  @Test mutating func aSharedVolumeIsExcludedFromBackupsOnlyIfEveryServiceOptsOut() {
    let off = BackupPolicy(.off)
    run("db", ["rows", "logs", "scratch"], backups: ["/scratch": off])
    run("sidecar", ["rows", "logs", "scratch", "cache"], backups: ["*": off, "/logs": off])
    #expect(covered == ["logs", "rows"])
  }

  @Test mutating func aServicesBackupCommandOutranksOptingOutOnAnotherServicesMount() {
    run("db", ["rows"], backups: ["*": BackupPolicy(shellCommand: "dump")])
    run("sidecar", ["rows"], backups: ["/rows": BackupPolicy(.off)])
    #expect(BackupCoverage(view).covered(by: destination).map(\.item.service) == ["db"])
  }

  @Test(arguments: [BackupPolicy.Method.off, .live])
  mutating func aServiceWithoutABackupPolicyDoesNotOverrideAnothersForAnAbsolutePath(method: BackupPolicy.Method) {
    view.set(ClusterVolume(id: "films", path: "/srv/films", on: "n1"))
    run("player", ["films"], backups: [method == .off ? "/films" : "*": BackupPolicy(method)])
    run("downloader", ["films"])
    #expect(BackupCoverage(view).entries.map(\.inherited) == [BackupPolicy(method)])
  }

  @Test mutating func aMountsBackupPolicyOutranksItsOwnServicesPolicy() {
    run("app", ["rows", "cache"], backups: ["*": BackupPolicy(.copy), "/cache": BackupPolicy(.off)])
    #expect(covered == ["rows"])
  }

  @Test mutating func aBackupPolicyOutlivesItsServiceAndIsDroppedByARedeployWithoutThePolicy() throws {
    run("app", ["media"], backups: ["/media": BackupPolicy(.off)])
    var transaction = StoreTransaction(base: view)
    try BackupRecords.alignBackups(in: &transaction)
    view = transaction.view
    view.remove(try #require(view.service("app")))
    #expect(covered.isEmpty)
    run("app", ["media"])
    #expect(covered == ["media"])
  }

  @Test mutating func onlyNodesWithDataGetTheBackupPasswordAndAnOutdatedNodeKeepsItsPlan() throws {
    run("db", ["rows"])
    let plan = try #require(BackupPlans.backupPlans(of: "n1", sealer: sealer, in: view).first)
    #expect(plan.access.password == "node" && plan.destination.sealedCredentials.isEmpty)
    #expect(BackupPlans.backupPlans(of: "n2", sealer: sealer, in: view).isEmpty)
    var old = try #require(view.node("n1"))
    old.description.featureLevel = .outdated
    view.set(old)
    #expect(BackupPlans.backupPlans(of: "n1", sealer: sealer, in: view) == [plan])
  }

  @Test mutating func aBackupIsOverdueSixHoursAfterItsScheduledTime() {
    run("db", ["rows"])
    record("rows")
    #expect(BackupConditions.find(ConditionInputs(view: view, now: hour(9))).isEmpty)
    #expect(BackupConditions.find(ConditionInputs(view: view, now: hour(10))).map(\.kind) == ["backup-overdue"])
    // A node whose clock is ahead does not postpone the deadline.
    record("rows") { [time = hour(9000)] in $0.succeed(at: time) }
    #expect(BackupConditions.find(ConditionInputs(view: view, now: hour(33))).isEmpty)
    #expect(BackupConditions.find(ConditionInputs(view: view, now: hour(34))).map(\.kind) == ["backup-overdue"])
  }

  @Test mutating func aBackupThatPausesAServiceForOverHalfTheAllowedTimeIsReported() {
    run("db", ["rows"])
    for (seconds, kinds) in [(2, []), (3, ["backup-freeze-long"])] {
      record("rows") { $0.frozenFor = .seconds(seconds) }
      let conditions = BackupConditions.find(ConditionInputs(view: view, now: hour(9)))
      #expect(conditions.map(\.kind) == kinds)
      #expect(conditions.allSatisfy { $0.nextStep.contains("XFS") && $0.nextStep.contains("dump") })
    }
  }

  @Test mutating func eachVolumeWhoseBackupFailsGetsItsOwnAlert() {
    let names = (1...30).map { "v\($0)" }
    run("db", names)
    var history = ConditionHistory()
    var outbox = AlertOutbox(AlertReceiver(id: "a", name: "phone"))
    var sent: [AlertNotice] = []
    for name in names {
      record(name) { $0.fail("output") }
      let conditions = BackupConditions.find(ConditionInputs(view: view, now: hour(4)))
      for _ in 0..<2 { history.observe(conditions, after: .seconds(60), now: hour(4)) }
      outbox.advance(history, unheard: [], in: view, now: hour(4))
      sent += outbox.due(at: hour(4)) ?? []
      outbox.delivered(sent)
    }
    // Alerts are sent up to the limit for one subject, with no recovery in between.
    #expect(sent.map(\.condition.summary) == names.prefix(25).map { "backup nightly has failed for \($0)" })
  }

  @Test mutating func pruningSparesSnapshotsOfOtherClustersAndOfFormerVolumes() throws {
    destination.keep = "1"
    view.set(destination)
    record("rows") { $0.snapshotID = "5" }
    var snapshots = (Int64(0)...5).map { number in
      var snapshot = BackupSnapshot(name: "rows", kind: .copy, cluster: "c", time: hour(number))
      snapshot.id = "\(number)"
      snapshot.volume = ClusterVolume(id: number < 2 ? "former" : "rows", name: "rows")
      return snapshot
    }
    snapshots[2].cluster = "other"
    snapshots[3].generation = "restored"
    #expect(try BackupPruning.expired(of: snapshots, at: "d", now: hour(9), in: view).map(\.id) == ["4"])

    // A snapshot that was copied together with another volume's last good one is not pruned either.
    record("former") { $0.snapshotID = "1" }
    for index in [1, 4] {
      snapshots[index].moment = "shared"
      snapshots[index].members = 2
    }
    #expect(try BackupPruning.expired(of: snapshots, at: "d", now: hour(9), in: view).map(\.id) == ["0"])
  }
}
