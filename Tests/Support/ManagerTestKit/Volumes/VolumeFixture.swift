import ClusterModel
import ClusterSecurity
import Foundation
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import Leader
@testable import ManagerAPI
@testable import ManagerCore

/// The real API over a store in memory, and the workers n1 to n3 with fake disks. Volume `data` holds `rows` on n1.
struct VolumeFixture: Sendable {
  let store: ClusterStore
  let log: InstantLog
  let disks: FakeDisks
  let activity: OperationActivity
  let clock = ManualClock()
  let client: WarrenClient

  var view: StoreView { store.view }
  var loops: LoopContext { LoopContext(store: store, term: 1, clock: clock, logger: APIFixture.logger) }
  var context: OperationContext {
    OperationContext(
      store: store, term: 1, nodes: disks.copier, activity: activity, clock: clock,
      sealer: SecretSealer { SealingKeyring() })
  }

  static func run(_ body: @Sendable (VolumeFixture) async throws -> Void) async throws {
    let directory = try APIFixture.temporaryDirectory()
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let store = ClusterStore(now: { Timestamp(seconds: 1_700_000_000) })
    let log = InstantLog(store: store)
    let disks = FakeDisks()
    let activity = OperationActivity()
    let api = ManagerAPI(
      store: store, log: log, identity: .init(node: "m1", raftAddress: "m1:7946", version: "1"),
      localNode: nil, activity: activity, copier: disks.copier)
    let path = "\(directory)/warren.sock"
    let server = try APIServer(api: api, socketPath: path, shutdownGrace: .milliseconds(10), logger: APIFixture.logger)
    try await store.update { for node: NodeID in ["n1", "n2", "n3"] { try $0.put(PlanFixture.node(node)) } }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await server.run() }
      defer { group.cancelAll() }
      try await WarrenClient.connected(to: path) { client in
        let fixture = VolumeFixture(store: store, log: log, disks: disks, activity: activity, client: client)
        try await fixture.addVolume("data", "rows")
        try await body(fixture)
      }
    }
  }

  static func runLeading(_ body: @Sendable (VolumeFixture) async throws -> Void) async throws {
    try await run { fixture in try await fixture.leading { try await body(fixture) } }
  }

  /// Acts as the leader while `body` runs. Operations are performed meanwhile, and are interrupted when it returns.
  @discardableResult
  func leading<Result>(_ body: () async throws -> Result) async throws -> Result {
    try await withThrowingTaskGroup(of: Void.self) { group in
      let performer = OperationDispatch(context: context, backups: disks.backups) { _ in
        try await disks.begin("revoke", on: "n2")
      }
      group.addTask { await OperationRunner(context: context, performer: performer, loops: loops).run() }
      defer { group.cancelAll() }
      return try await body()
    }
  }

  /// Lets virtual time pass, one sleep after the other, until the condition holds.
  func advance(until condition: () throws -> Bool) async throws {
    try await eventually("the condition") {
      if try condition() { return true }
      if let next = clock.nextWakeup { clock.advance(by: next) }
      return false
    }
  }

  func finished(_ id: String) async throws -> ClusterOperation {
    try await advance { try view.findOperation(id).isFinished }
    return try view.findOperation(id)
  }

  func addVolume(_ name: String, _ content: String, on node: NodeID = "n1") async throws {
    var volume = ClusterVolume(id: VolumeID("id-\(name)"), name: name)
    volume.nodeID = node
    volume.hasData = true
    disks.change { $0.directories[node, default: [:]][volume.dataID] = .init(name: name, content: content) }
    try await store.update { try $0.put(volume) }
  }

  /// Adds a service `db` with these volumes, and its running task `t1` on n1.
  func addUser(of names: [String] = ["data"], constraints: [String] = []) async throws {
    var spec = APIFixture.spec("db")
    spec.task.container.mounts = names.map { Mount(kind: .volume, source: $0, target: "/\($0)") }
    spec.task.placement.constraints = constraints
    var task = ClusterTask(id: "t1", serviceID: "s1", serviceName: "db", slot: 1, revision: 1, spec: spec.task)
    task.nodeID = "n1"
    task.status = TaskStatus(state: .running)
    task.volumes = try names.map { VolumeBinding(try view.findVolume($0), at: "/\($0)", pins: true) }
    try await store.update { transaction in
      try transaction.put(ClusterService(id: "s1", spec: spec))
      try transaction.put(task)
    }
  }

  /// Waits until task `t1` is told to stop, and reports it as stopped.
  func stopUser() async throws {
    try await eventually("the stop of t1") { view.task("t1")?.desiredState == .shutdown }
    try await store.update { transaction in
      var task = try #require(transaction.view.task("t1"))
      task.status.state = .shutdown
      try transaction.put(task)
    }
  }

  func setDown(_ id: NodeID) async throws {
    disks.change { $0.disconnected.insert(id) }
    try await store.update { transaction in
      var node = try #require(transaction.view.node(id))
      node.state = .down
      try transaction.put(node)
    }
  }

  /// The volume's node according to the store, and the content of its directory there, such as `n1: rows`.
  func place(of name: String = "data") throws -> String {
    let volume = try view.findVolume(name)
    let node = try #require(volume.nodeID)
    let content = disks.state.withLockedValue { $0.directories[node]?[volume.dataID]?.content }
    return "\(node): \(content ?? "missing")" + (volume.transfer == nil ? "" : ", locked")
  }

  /// The contents of every directory on any node.
  var allContents: [String] { (["n1", "n2", "n3"] as [NodeID]).flatMap(disks.contents).sorted() }

  func export(stop: Bool) async throws -> String {
    var request = Warren_V1_ExportVolumeRequest()
    request.id = "data"
    request.stop = stop
    request.leaseID = "lease"
    return try await client.stream { [request] stub in
      try await stub.exportVolume(request) { response in
        try await response.messages.reduce("") { $0 + String(decoding: $1.chunk, as: UTF8.self) }
      }
    }
  }
}
