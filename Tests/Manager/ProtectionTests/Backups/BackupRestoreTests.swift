import ClusterModel
import Orchestration
import TestKit
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import NodeMembership
@testable import Protection

extension VolumeFixture {
  /// Backs up these volumes at one moment. The content of each snapshot is `NAME@SECOND`.
  fileprivate func backUp(
    _ names: [String], at second: Int64, _ change: (inout BackupSnapshot) -> Void = { _ in }
  ) async throws {
    if view.cluster == nil {
      try await store.update { transaction in
        try transaction.put(Cluster(id: "c1"))
        try transaction.put(BackupDestination(id: "d1", name: "nightly", repository: "/backup"))
      }
    }
    for name in names {
      let record = try view.findVolume(name)
      var snapshot = BackupSnapshot(name: record.backupName, kind: .copy, cluster: "c1", time: .init(seconds: second))
      snapshot.id = "\(name)@\(second)"
      snapshot.generation = try #require(view.cluster).backupGeneration
      snapshot.volume = record
      snapshot.moment = "\(second)"
      snapshot.members = names.count
      change(&snapshot)
      disks.change { $0.snapshots.append(snapshot) }
    }
  }

  fileprivate func plan(_ request: RestoreRequest = RestoreRequest(.volume, name: "data")) async throws -> RestorePlan {
    try RestorePlan(request, from: try await disks.backups.list(for: request, in: view), in: view)
  }

  fileprivate func restore(_ request: RestoreRequest = RestoreRequest(.volume, name: "data")) async throws -> String {
    let plan = request.scope == .lost ? nil : try await plan(request)
    return try await store.update { try RestoreSteps.startRestore(request, plan: plan, in: &$0) }.rawValue
  }

  /// Adds the service `web` with the relative path `./files`, which is `/srv/files` on n1.
  fileprivate func addRelativePath() async throws {
    var spec = APIFixture.spec("web")
    spec.task.container.mounts = [Mount(kind: .bind, source: "/srv/files", target: "/files")]
    spec.task.placement.constraints = ["node.id==n1"]
    spec.task.ports = [PublishedPort(hostPort: 80, containerPort: 80)]
    spec.task.ports[0].publicNodes = ["n1"]
    var service = ClusterService(id: "s2", spec: spec)
    service.pins = [1: "n1"]
    var record = ClusterVolume(id: "p1", path: "/srv/files", on: "n1")
    record.name = "files"
    record.origin = .init(project: "shop", path: "./files")
    record.hasData = true
    record.addUser(ClusterVolume.User(spec))
    try await store.update { transaction in
      try transaction.put(service)
      try transaction.put(record)
    }
  }

  fileprivate var trash: [String] { disks.state.withLockedValue { $0.trash.values.flatMap(\.values).map(\.content) } }
  fileprivate var pathSteps: [String] { disks.state.withLockedValue { $0.pathSteps } }
}

@Suite(.timeLimit(.minutes(10))) struct BackupRestoreTests {
  @Test func aRestoreStopsAServiceOnlyOnceAllOfItsVolumesAreFetched() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("logs", "lines")
      try await fixture.addUser(of: ["data", "logs"])
      try await fixture.backUp(["data", "logs"], at: 1)
      fixture.disks.change { $0.held = "fetch" }
      let id = try await fixture.restore()
      try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        #expect(fixture.view.task("t1")?.desiredState == .running)
        #expect(try await fixture.restore() == id)
        let second = await failure { _ = try await fixture.restore(RestoreRequest(.volume, name: "logs")) }
        #expect(second?.code == .failedPrecondition)
        fixture.disks.change { $0.held = nil }
        try await fixture.stopUser()
        #expect(try await fixture.finished(id).state == .succeeded)
      }
      #expect(try fixture.place() == "n1: data@1" && fixture.place(of: "logs") == "n1: logs@1")
      #expect(fixture.trash.sorted() == ["lines", "rows"])
    }
  }

  @Test func aRestoreChoosesTheNewestCompleteBackupOfThisCluster() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("logs", "lines")
      try await fixture.addUser(of: ["data", "logs"])
      for second: Int64 in [1, 2] { try await fixture.backUp(["data", "logs"], at: second) }
      try await fixture.backUp(["data", "logs"], at: 3) { $0.isIncomplete = $0.name == "logs" }
      try await fixture.backUp(["data", "logs"], at: 4) { $0.generation = "twin" }
      #expect(try await fixture.plan().choices == ["data@2": "n1", "logs@2": "n1"])
      var request = RestoreRequest(.volume, name: "data")
      request.at = Timestamp(seconds: 1)
      request.isAlone = true
      #expect(try await fixture.plan(request).choices == ["data@1": "n1"])
      request.node = "n2"
      #expect(await failure { _ = try await fixture.plan(request) }?.message.contains("needs volume logs") == true)
    }
  }

  @Test func volumesSavedTogetherAreRestoredTogetherEvenWithoutTheirService() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("logs", "lines")
      try await fixture.backUp(["data", "logs"], at: 1)
      try await fixture.backUp(["data", "logs"], at: 2) { $0.isIncomplete = $0.name == "logs" }
      let id = try await fixture.restore()
      #expect(try await fixture.leading { try await fixture.finished(id) }.state == .succeeded)
      #expect(try fixture.place() == "n1: data@1" && fixture.place(of: "logs") == "n1: logs@1")
    }
  }

  @Test func aRestoreIsRefusedIfAnUnreachableDestinationHasANewerBackup() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.backUp(["data"], at: 1)
      try await fixture.store.update { transaction in
        var record = BackupRecord(try transaction.view.findVolume("data").id.rawValue, at: "d2")
        record.succeed(at: Timestamp(seconds: 100))
        try transaction.put(BackupDestination(id: "d2", name: "remote", repository: "/remote"))
        try transaction.put(record)
      }
      var request = RestoreRequest(.volume, name: "data")
      var listing = try await fixture.disks.backups.list(for: request, in: fixture.view)
      listing.read.removeAll { $0 == "d2" }
      listing.errors = [WarrenError(.failedPrecondition, "remote cannot be read")]
      let refusal = #expect(throws: WarrenError.self) { try RestorePlan(request, from: listing, in: fixture.view) }
      #expect(refusal?.message.contains("--destination") == true)
      request.destination = "nightly"
      #expect(try await fixture.plan(request).choices == ["data@1": "n1"])
    }
  }

  @Test func aVolumeRestoreDefaultsToThePointInTimeChosenForTheEarlierClusterRestore() async throws {
    try await VolumeFixture.run { fixture in
      for second: Int64 in [1, 5] { try await fixture.backUp(["data"], at: second) }
      var first = RestoreRequest(.lost)
      first.at = Timestamp(seconds: 2)
      let before = fixture.view
      let refounding = Refounding(manager: "n1", runsContainers: true, now: Timestamp(seconds: 9), backup: .epoch)
      let loss = MachineLoss(node: try #require(before.node("n1")), keepsWorkers: false, request: first)
      let view = loss(try refounding(before), before: before)
      let all = fixture.disks.state.withLockedValue { $0.snapshots }
      func chosen(_ request: RestoreRequest) throws -> [String] {
        SnapshotChoice(all, for: request, in: view).snapshots(of: [try view.findVolume("data")]).values.map(\.id)
      }
      var named = RestoreRequest(.volume, name: "data")
      #expect(try chosen(RestoreRequest(.lost)) == ["data@1"] && chosen(named) == ["data@1"])
      named.at = Timestamp(seconds: 6)
      #expect(try chosen(named) == ["data@5"])
    }
  }

  @Test func aRestorePlanNamesOtherSnapshotsThatTheUserMayHaveMeant() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.backUp(["data"], at: 1) { $0.volume?.id = "deleted" }
      for second: Int64 in [2, 5] { try await fixture.backUp(["data"], at: second) }
      var request = RestoreRequest(.volume, name: "data")
      request.at = Timestamp(seconds: 4)
      let text = try await fixture.plan(request).warnings.map(\.text).joined()
      #expect(text.contains("00:00:05Z, shortly after") && text.contains("needs --at 1970-01-01T00:00:01Z"))
    }
  }

  @Test func aStackRestoreIsMarkedFailedIfOneVolumesOnlyBackupIsADatabaseDump() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("logs", "lines")
      try await fixture.backUp(["data", "logs"], at: 1) {
        $0.stack = "shop"
        if $0.name == "data" { $0.kind = .dump }
      }
      let id = try await fixture.restore(RestoreRequest(.stack, name: "shop"))
      #expect(try await fixture.leading { try await fixture.finished(id) }.state == .failed)
      #expect(try fixture.place() == "n1: rows" && fixture.place(of: "logs") == "n1: logs@1")
    }
  }

  @Test func aDatabaseDumpCanBeRestoredOnlyIntoANewVolume() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.backUp(["data"], at: 1)
      try await fixture.backUp(["data"], at: 2) { $0.kind = .dump }
      #expect(await failure { _ = try await fixture.plan() }?.message.contains("is a dump") == true)
      var request = RestoreRequest(.volume, name: "data")
      request.newName = "dump"
      let id = try await fixture.restore(request)
      try await fixture.leading { try await fixture.finished(id) }
      #expect(try fixture.place() == "n1: rows" && fixture.place(of: "dump") == "n1: data@2")
    }
  }

  @Test func forgedSnapshotTagsCannotMakeARestoreWriteToAHostPath() async throws {
    try await VolumeFixture.run { fixture in
      for (second, name) in ["n1:/etc", "plain"].enumerated() {
        try await fixture.backUp(["data"], at: Int64(second)) {
          $0.name = name
          $0.volume = ClusterVolume(id: "other", path: "/etc", on: "n1")
        }
      }
      let refusal = await failure { _ = try await fixture.plan(RestoreRequest(.volume, name: "n1:/etc")) }
      #expect(refusal?.message.contains("--as NEW") == true)
      #expect(try await fixture.plan(RestoreRequest(.volume, name: "plain")).items.map(\.record.hostPath) == [nil])
    }
  }

  @Test(arguments: ["fetch", "delete"]) func theNextLeaderFinishesARestore(interruptedAt call: String) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.backUp(["data"], at: 1)
      fixture.disks.change { $0.held = call }
      let id = try await fixture.restore()
      try await fixture.leading { try await fixture.disks.awaitHeldCall() }
      fixture.disks.change { $0.held = nil }
      try await fixture.backUp(["data"], at: 2)
      #expect(try await fixture.leading { try await fixture.finished(id) }.state == .succeeded)
      #expect(try fixture.place() == "n1: data@1" && fixture.allContents == ["data@1"] && fixture.trash == ["rows"])
    }
  }

  @Test func aRestoreThatFailsOnAFullDiskStopsNoTask() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addUser()
      try await fixture.backUp(["data"], at: 1)
      fixture.disks.change { $0.importError = WarrenError(.resourceExhausted, "the disk is full") }
      let id = try await fixture.restore()
      #expect(try await fixture.leading { try await fixture.finished(id) }.failure?.code == .resourceExhausted)
      #expect(try fixture.place() == "n1: rows" && fixture.view.task("t1")?.desiredState == .running)
    }
  }

  @Test(arguments: [false, true])
  func aPartlyRestoredPathStaysLockedUntilTheInterruptedRestoreIsUndone(isCancelled: Bool) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addRelativePath()
      try await fixture.backUp(["files"], at: 1)
      fixture.disks.change { $0.held = "install" }
      let id = try await fixture.restore(RestoreRequest(.volume, name: "./files"))
      try await fixture.leading { try await fixture.disks.awaitHeldCall() }
      if isCancelled {
        try await fixture.store.update { try Operations.cancel(try $0.view.findOperation(id), in: &$0) }
      }
      fixture.disks.change { $0.held = "undo" }
      try await fixture.leading {
        try await fixture.disks.awaitHeldCall()
        #expect(fixture.view.volume("p1")?.hold == .switching)
        fixture.disks.change { $0.held = nil }
        #expect(try await fixture.finished(id).state == (isCancelled ? .cancelled : .succeeded))
      }
      let again = isCancelled ? [] : ["n1 install", "n1 finish"]
      #expect(fixture.pathSteps == ["n1 install", "n1 undo"] + again)
      #expect(fixture.view.volume("p1")?.hold == nil && fixture.view.volume("p1")?.transfer == nil)
    }
  }

  @Test func restoringARelativePathOnAnotherNodeMovesItsService() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addRelativePath()
      try await fixture.backUp(["files"], at: 1)
      try await fixture.setDown("n1")
      let id = try await fixture.restore(RestoreRequest(.volume, name: "files"))
      try await fixture.leading { try await fixture.finished(id) }
      let service = try #require(fixture.view.service("s2"))
      #expect(service.spec.task.placement.constraints == ["node.id==n2"])
      #expect(service.pins == [1: "n2"] && fixture.view.volume("p1")?.nodeID == "n2")
    }
  }

  @Test func aVolumeWithNoBackupIsMarkedLostWhenItsServiceIsRestoredOnAnotherNode() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("logs", "lines")
      try await fixture.addUser(of: ["data", "logs"], constraints: ["node.id!=n2"])
      try await fixture.backUp(["data"], at: 1)
      try await fixture.setDown("n1")
      let id = try await fixture.restore()
      try await fixture.leading { try await fixture.finished(id) }
      #expect(try fixture.place() == "n3: data@1" && fixture.view.findVolume("logs").hold == .lost)
      #expect(fixture.disks.contents(on: "n1") == ["lines", "rows"])
    }
  }

  @Test func lostDataWithoutABackupDoesNotBlockTheRestoreOfOtherData() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("cache", "pages")
      try await fixture.backUp(["data"], at: 1)
      try await fixture.setDown("n1")
      try await fixture.store.update { transaction in
        for var record in transaction.view.volumes {
          record.hold = .lost
          try transaction.put(record)
        }
      }
      let id = try await fixture.restore(RestoreRequest(.lost))
      let operation = try await fixture.leading { try await fixture.finished(id) }
      #expect(operation.failure?.message.contains("warren volume release cache") == true)
      #expect(try fixture.place() == "n2: data@1")
      #expect(fixture.view.volumes.filter { $0.hold != nil }.map(\.name) == ["cache"])
    }
  }

  @Test(arguments: ["n1", "new"] as [NodeID], [false, true])
  func aReplacementManagerInheritsTheLostManagersLabelsAndVolumes(id: NodeID, keepsWorkers: Bool) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("other", "rows", on: "n2")
      try await fixture.addUser(constraints: ["node.labels.disk==ssd"])
      try await fixture.addRelativePath()
      try await fixture.backUp([], at: 1)
      var before = fixture.view
      var old = try #require(before.node("n1"))
      old.roles = [.manager, .worker]
      old.labels = ["disk": "ssd"]
      before.set(old)
      let node = ClusterNode(id: id, roles: old.roles, description: old.description)
      let refounding = Refounding(manager: id, runsContainers: true, now: Timestamp(seconds: 9), backup: .epoch)
      let loss = MachineLoss(node: node, keepsWorkers: keepsWorkers, request: RestoreRequest(.lost))
      let view = loss(try refounding(before), before: before)
      let lost = view.volumes.filter { $0.hold == .lost }.map(\.placeText).sorted()
      let ofWorker = keepsWorkers ? [] : ["volume other on node n2"]
      #expect(lost == ["/srv/files on node \(id)", "volume data on node \(id)"] + ofWorker)
      #expect(view.service("s2")?.spec.task.placement.constraints == ["node.id==\(id)"])
      #expect(view.service("s2")?.spec.task.ports[0].publicNodes == [id])
      #expect(view.node(id)?.labels == old.labels && view.task("t1") == nil)
      #expect(view.unfinishedOperation(.restoreBackup, of: "lost data") != nil)
    }
  }
}
