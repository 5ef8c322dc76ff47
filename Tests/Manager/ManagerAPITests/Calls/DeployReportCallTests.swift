import ClusterModel
import ClusterStore
import GRPCCore
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit

/// A committed deploy must report as much as its dry run, so that the client needs no dry run.
@Suite(.timeLimit(.minutes(10))) struct DeployReportCallTests {
  /// A deploy of a service with a volume, and of a service that fits no node.
  private static func request(volumes: [String], _ fixture: VolumeFixture) -> Warren_V1_ApplyServicesRequest {
    let db = StackFixture.service("db") {
      $0.task.container.mounts = [Mount(kind: .volume, source: "files", target: "/data")]
    }
    let web = StackFixture.service("web") { $0.task.placement.constraints = ["node.labels.zone==a"] }
    var request = StackFixture.request(.init(services: [db, web], volumes: volumes), prunes: false, in: fixture.view)
    request.intent.services = request.changes
    request.changes = []
    request.requestID = "r1"
    return request
  }

  private static func send(
    _ request: Warren_V1_ApplyServicesRequest, _ fixture: VolumeFixture
  ) async throws -> Warren_V1_ApplyServicesResponse {
    try await fixture.client.call { try await $0.applyServices(request) }
  }

  @Test func aDeployReportsTheSameResultAsItsDryRunAndItsRetry() async throws {
    try await VolumeFixture.run { fixture in
      var request = Self.request(volumes: ["files"], fixture)
      request.dryRun = true
      let preview = try await Self.send(request, fixture)
      #expect(preview.changes == ["volume files is created"] && preview.volumes.map(\.name) == ["files"])
      #expect(preview.warnings.contains { $0.hasPrefix("web.1 cannot be placed") })

      request.dryRun = false
      let first = try await Self.send(request, fixture)
      #expect(first.changes == preview.changes && first.warnings == preview.warnings)
      #expect(first.findings == preview.findings && first.effects == [.created, .created])
      #expect(first.volumes.map(\.nodeID) == preview.volumes.map(\.nodeID))

      let index = fixture.view.index
      #expect(try await Self.send(request, fixture) == first && fixture.view.index == index)
    }
  }

  @Test func retryingALargeDeployStillReportsTheEffectOnEachService() async throws {
    try await VolumeFixture.run { fixture in
      let request = Self.request(volumes: ["files"] + (1...200).map { "spare-volume-\($0)" }, fixture)
      let first = try await Self.send(request, fixture)
      let again = try await Self.send(request, fixture)
      #expect(first.changes.count == 201 && again.changes.isEmpty)
      #expect(again.effects == [.created, .created] && again.services == first.services)
    }
  }

  @Test func `A deploy that needs the client's files stores nothing`() async throws {
    try await VolumeFixture.run { fixture in
      var request = Self.request(volumes: ["files"], fixture)
      request.intent.services[1].spec.task.container.mounts = [
        Mount(kind: .bind, source: "/p/site", target: "/www").wire
      ]
      request.intent.services[1].relativeMounts = [
        .with {
          $0.target = "/www"
          $0.origin = ClusterVolume.Origin(project: "shop", path: "./site").wire
          $0.hasContent_p = true
        }
      ]
      request.unlessFilesNeeded = true
      let index = fixture.view.index
      let preview = try await Self.send(request, fixture)
      #expect(preview.needsFiles && preview.resolvedPaths.map(\.target) == ["/www"] && fixture.view.index == index)

      request.localNodeID = "n1"
      request.intent.services[1].spec.task.placement.constraints = []
      let committed = try await Self.send(request, fixture)
      #expect(!committed.needsFiles && fixture.view.service(named: "web") != nil)
    }
  }

  @Test func `A list of one stack leaves out the objects of others`() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addUser()
      var request = Self.request(volumes: ["files"], fixture)
      request.intent.services.removeFirst()
      _ = try await Self.send(request, fixture)
      let services = try await fixture.client.call { try await $0.listServices(.with { $0.stack = "shop" }) }.services
      #expect(services.map(\.spec.name) == ["web"])
      let tasks = try await fixture.client.call { try await $0.listTasks(.with { $0.stack = "shop" }) }.tasks
      #expect(tasks.isEmpty && fixture.view.tasks.count == 1)
      #expect(try await fixture.client.allVolumes(project: "shop", .defaults).volumes.map(\.name) == ["files"])
    }
  }

  @Test func `The leader holds back a verdict that has no news`() async throws {
    try await VolumeFixture.run { fixture in
      var request = Warren_V1_CheckDeployRequest()
      request.serviceIds = try await Self.send(Self.request(volumes: ["files"], fixture), fixture).services.map(\.id)
      request.previous = try await fixture.client.call { [request] in try await $0.checkDeploy(request) }
      let began = ContinuousClock.now
      let held = try await fixture.client.call { [request] in try await $0.checkDeploy(request) }
      let waited = ContinuousClock.now - began
      #expect(waited >= .seconds(1) && !held.waiting.isEmpty && held.waiting == request.previous.waiting)
    }
  }
}
