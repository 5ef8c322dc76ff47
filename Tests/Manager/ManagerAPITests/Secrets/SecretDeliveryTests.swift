import ClusterModel
import Testing
import WarrenAPI

@testable import ClusterStore
@testable import Dispatching
@testable import ManagerTestKit

@Suite(.timeLimit(.minutes(10))) struct SecretDeliveryTests {
  private static func withDispatcher(_ body: @Sendable (SecretFixture, Dispatcher) async throws -> Void) async throws {
    try await SecretFixture.run { fixture in
      let dispatcher = Dispatcher(store: fixture.store, sealer: fixture.sealer, logger: APIFixture.logger)
      let running = Task { try await dispatcher.run() }
      defer { running.cancel() }
      try await body(fixture, dispatcher)
    }
  }

  private static func place(_ id: TaskID, _ spec: TaskSpec, on node: NodeID, _ fixture: SecretFixture) async throws {
    var task = ClusterTask(id: id, serviceID: "s", serviceName: "s", slot: 1, revision: 1, spec: spec)
    (task.nodeID, task.status) = (node, TaskStatus(state: .assigned))
    try await fixture.store.update { [task] in try $0.put(task) }
  }

  @Test func aNodeHoldsASecretOnlyWhileItHasATaskThatNeedsIt() async throws {
    try await Self.withDispatcher { fixture, dispatcher in
      try await fixture.create("db", "one")
      try await fixture.create("unused", "two")
      let service = try await fixture.client.createService(SecretFixture.spec("web", secret: "db"))
      var worker = try await FakeWorker("n1", dispatcher)
      #expect(try await worker.next() == .complete([]))

      try await Self.place("t", service.spec.task, on: "n1", fixture)
      let assigned = try #require(try await worker.next())
      #expect(assigned.tasks.updated.map(\.id) == ["t"] && assigned.secrets.updated.map(\.data) == [Array("one".utf8)])
      #expect(!"\(assigned)".contains("111, 110, 101"), "printing an assignment shows no value")
      var other = try await FakeWorker("n2", dispatcher)
      #expect(try await other.next() == .complete([]))

      try await fixture.update("db", nil) { $0.noOffline = true }
      #expect(try await worker.next()?.secrets.updated.map(\.isMemoryOnly) == [true])

      try await fixture.store.update { transaction in
        var task = try #require(transaction.view.task("t"))
        task.desiredState = .shutdown
        try transaction.put(task)
      }
      #expect(try await worker.next()?.secrets.isEmpty == true)
      try await worker.report("t", .shutdown)
      #expect(try await worker.next()?.secrets.removed == assigned.secrets.updated.map(\.id))
    }
  }

  @Test func aRegistryLoginReachesOnlyTheNodesThatPullFromItsRegistry() async throws {
    try await Self.withDispatcher { fixture, dispatcher in
      var worker = try await FakeWorker("n1", dispatcher)
      _ = try await worker.next()
      try await Self.place("t", TaskSpec(container: ContainerSpec(image: "a.example/app")), on: "n1", fixture)
      _ = try await worker.next()
      for host in ["b.example", "a.example"] {
        try await fixture.create(host, "p", kind: .registry) { $0.username = "u" }
      }
      let logins = try #require(try await worker.next()).secrets.updated
      #expect(logins.map(\.name) == ["a.example"] && logins.first?.login == RegistryLogin(username: "u", password: "p"))
      try await fixture.delete("a.example", kind: .registry)
      #expect(try await worker.next()?.secrets.removed == logins.map(\.id))
    }
  }
}
