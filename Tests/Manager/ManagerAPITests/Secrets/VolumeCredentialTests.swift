import ClusterModel
import Foundation
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import Dispatching
@testable import ManagerCore
@testable import ManagerTestKit
@testable import NodeMembership

@Suite(.timeLimit(.minutes(10))) struct VolumeCredentialTests {
  private static func options(_ password: String = "hunter2", device: String = "//nas/docs") -> VolumeOptions {
    VolumeOptions(["type": "cifs", "device": device, "o": "username=ann,password=\(password)"])
  }

  private static func deploy(_ options: VolumeOptions, _ fixture: inout StackFixture) throws -> [String] {
    var request = fixture.request(StackFixture.database())
    request.volumes[0].options = options.values
    let findings = try fixture.commit(request).findings.filter { !$0.isAboutData }
    try fixture.settle()
    return findings.summary
  }

  private static func isInClear(_ password: String, in view: StoreView) throws -> Bool {
    Data(try StoredState.snapshot(of: view)).range(of: Data(password.utf8)) != nil
  }

  private static func create(_ fixture: SecretFixture) async throws -> Warren_V1_Volume {
    var request = Warren_V1_CreateVolumeRequest()
    request.name = "docs"
    request.options = options().values
    return try await fixture.client.call { [request] in try await $0.createVolume(request) }.volume
  }

  private static func place(_ id: TaskID, on node: NodeID, _ fixture: SecretFixture) async throws {
    let spec = APIFixture.spec("s").task
    var task = ClusterTask(id: id, serviceID: "s", serviceName: "s", slot: 1, revision: 1, spec: spec)
    task.nodeID = node
    task.status = TaskStatus(state: .assigned)
    task.volumes = [VolumeBinding(try fixture.store.view.findVolume("docs"), at: "/docs", pins: false)]
    try await fixture.store.update { [task] in try $0.put(task) }
  }

  private static func withDispatcher(_ body: @Sendable (SecretFixture, Dispatcher) async throws -> Void) async throws {
    try await SecretFixture.run { fixture in
      let dispatcher = Dispatcher(store: fixture.store, sealer: fixture.sealer, logger: APIFixture.logger)
      let running = Task { try await dispatcher.run() }
      defer { running.cancel() }
      try await body(fixture, dispatcher)
    }
  }

  @Test func aDeployEncryptsVolumeCredentialsAndCanChangeThemButNoOtherVolumeOption() throws {
    var fixture = try StackFixture()
    _ = try Self.deploy(Self.options(), &fixture)
    let stored = try fixture.view.findVolume("data")
    let tasks = try fixture.runningTasks(of: "db")
    #expect(try !Self.isInClear("hunter2", in: fixture.view))
    #expect(tasks.flatMap(\.sealedVolumes).map(\.options) == [Self.options("***")])
    #expect(try Self.deploy(Self.options(), &fixture) == [])
    #expect(try fixture.view.findVolume("data") == stored)

    var copy = ClusterVolume(id: "copy", name: "data@n2")
    copy.options = stored.options
    try fixture.cluster.update { try $0.put(copy) }
    #expect(try Self.deploy(Self.options("changed-password"), &fixture) == ["updated volume data"])
    for name in ["data", "data@n2"] {
      #expect(try fixture.sealer.opened(fixture.view.findVolume(name).options) == Self.options("changed-password"))
    }
    #expect(try !Self.isInClear("changed-password", in: fixture.view))
    #expect(try fixture.runningTasks(of: "db") == tasks)
    for other in [Self.options("***"), Self.options(device: "//nas/other"), VolumeOptions()] {
      let error = #expect(throws: WarrenError.self) { try Self.deploy(other, &fixture) }
      #expect(error?.message.contains("exists with other options") == true)
    }
  }

  @Test func aNodeHasAVolumesCredentialsOnlyWhileOneOfItsTasksNeedsThem() async throws {
    try await Self.withDispatcher { fixture, dispatcher in
      let answer = try await Self.create(fixture)
      #expect(answer.options == Self.options("***").values && answer.sealedOptions.isEmpty)
      var worker = try await FakeWorker("n1", dispatcher)
      #expect(try await worker.next() == .complete([]))
      try await Self.place("t", on: "n1", fixture)
      let assigned = try #require(try await worker.next())
      #expect(assigned.tasks.updated.flatMap(\.sealedVolumes).map(\.options) == [Self.options("***")])
      #expect(assigned.secrets.updated.map(\.data) == [Self.options().encoded])
      #expect(try !Self.isInClear("hunter2", in: fixture.store.view))
      var other = try await FakeWorker("n2", dispatcher)
      #expect(try await other.next() == .complete([]))

      try await fixture.store.update {
        _ = try VolumeCredentials.updateCredentials(
          of: $0.view.findVolume("docs"), to: Self.options("new"), fixture.sealer, in: &$0)
      }
      let changed = try #require(try await worker.next())
      #expect(changed.tasks.isEmpty && changed.secrets.updated.map(\.data) == [Self.options("new").encoded])
      try await worker.report("t", .failed)
      #expect(try await worker.next()?.secrets.removed == assigned.secrets.updated.map(\.id))
    }
  }

  @Test func aNodeReceivesCredentialsAsASecretOnceAMigrationHasSealedThem() async throws {
    try await Self.withDispatcher { fixture, dispatcher in
      try await fixture.store.update { transaction in
        var volume = ClusterVolume(id: "docs", name: "docs")
        volume.options = Self.options()
        try transaction.put(volume)
      }
      try await Self.place("t", on: "n1", fixture)
      var worker = try await FakeWorker("n1", dispatcher)
      let before = try #require(try await worker.next()?.tasks.updated.first)
      try await fixture.store.update { try $0.put(fixture.sealer.sealed($0.view.findVolume("docs"), in: $0.view)) }
      try await fixture.store.update { transaction in
        var task = try #require(transaction.view.task("t"))
        task.removeCredentials()
        try transaction.put(task)
      }
      var secrets: [NodeSecret] = []
      while worker.tasks["t"]?.sealedVolumes.isEmpty == true {
        secrets += try #require(try await worker.next()).secrets.updated
      }
      #expect(secrets.map(\.data) == [Self.options().encoded])
      #expect(worker.tasks["t"]?.spec == before.spec && worker.tasks["t"]?.desiredState == .running)
      #expect(try !Self.isInClear("hunter2", in: fixture.store.view))
    }
  }
}
