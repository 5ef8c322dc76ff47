import ClusterModel
import GRPCCore
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Stacks

@Suite(.timeLimit(.minutes(10))) struct StackCallTests {
  @discardableResult
  private static func deploy(
    _ names: [String], image: String = "app:1", prunes: Bool = false, request id: String = "", _ fixture: VolumeFixture
  ) async throws -> Warren_V1_ApplyServicesResponse {
    let services = names.map { StackFixture.service($0, image: image) { $0.mode = .replicated(replicas: 0) } }
    var request = StackFixture.request(.init(services: services, volumes: ["files"]), prunes: prunes, in: fixture.view)
    request.intent.services = request.changes
    request.changes = []
    request.requestID = id
    return try await fixture.client.call { [request] in try await $0.applyServices(request) }
  }

  @Test func aDeployResponseListsTheEffectOnEachService() async throws {
    try await VolumeFixture.run { fixture in
      try await Self.deploy(["web", "db"], fixture)
      var services = ["WEB", "db", "new"].map { StackFixture.service($0) { $0.mode = .replicated(replicas: 0) } }
      services[1].task.container.image = "app:2"
      var request = StackFixture.request(.init(services: services), prunes: false, in: fixture.view)
      request.intent.services = request.changes
      request.changes = []
      for isDryRun in [true, false] {
        request.dryRun = isDryRun
        let answer = try await fixture.client.call { [request] in try await $0.applyServices(request) }
        #expect(answer.effects == [.unchanged, .replaced, .created])
      }
    }
  }

  @Test func aRepeatedStackRollbackIsAnsweredWithoutRunningAgain() async throws {
    try await VolumeFixture.run { fixture in
      try await Self.deploy(["web"], fixture)
      try await Self.deploy(["web", "db"], image: "app:2", fixture)
      var request = Warren_V1_RollBackStackRequest()
      request.name = "shop"
      request.requestID = "r1"
      let first = try await fixture.client.call { [request] in try await $0.rollBackStack(request) }
      let index = fixture.view.index
      let again = try await fixture.client.call { [request] in try await $0.rollBackStack(request) }
      #expect(fixture.view.index == index && !first.operationID.isEmpty)
      #expect(again.services == first.services && again.operationID == first.operationID && again.deploy.restores == 1)

      let history = try await fixture.client.stack("shop", .defaults).deploys
      #expect(history.map(\.number) == [3, 2, 1] && history.allSatisfy(\.services.isEmpty))
      #expect(history.map { $0.images["web"] } == ["app:1", "app:2", "app:1"])
    }
  }

  @Test func deletingSeveralStacksDeletesNothingIfOneNameIsUnknown() async throws {
    try await VolumeFixture.run { fixture in
      try await Self.deploy(["web"], fixture)
      let refusal = await failure {
        _ = try await fixture.client.deleteStacks(["shop", "typo"], withVolumes: true, .defaults)
      }
      #expect(refusal?.code == .notFound && fixture.view.operations.isEmpty)
    }
  }

  @Test func theNextLeaderFinishesDeletingAStackAndItsVolumes() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addVolume("files", "photos", on: "n2")
      try await fixture.store.update { transaction in
        var volume = try transaction.view.findVolume("files")
        volume.labels[ServiceSpec.stackLabel] = "shop"
        try transaction.put(volume)
      }
      try await Self.deploy(["web"], fixture)
      let loops = Task {
        try await ControlLoops(store: fixture.store, now: { .epoch }, logger: APIFixture.logger).run()
      }
      defer { loops.cancel() }
      fixture.disks.change { $0.held = "delete" }
      let id = try #require(try await fixture.client.deleteStacks(["shop"], withVolumes: true, .defaults).first).id
      #expect(
        await failure { _ = try await fixture.client.cancelOperation(id, .defaults) }?.code == .failedPrecondition)
      try await fixture.leading { try await fixture.disks.awaitHeldCall() }
      fixture.disks.change { $0.held = nil }
      #expect(try await fixture.leading { try await fixture.finished(id) }.state == .succeeded)
      #expect(fixture.view.stacks.isEmpty && fixture.view.services.isEmpty && fixture.allContents == ["rows"])
      #expect(try await fixture.client.allOperations(.defaults).map(\.state) == [.succeeded])
    }
  }
}
