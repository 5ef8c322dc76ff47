import ClusterModel
import GRPCCore
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerAPI
@testable import ManagerTestKit
@testable import Stacks

@Suite(.timeLimit(.minutes(10))) struct ApplyCallTests {
  private static func request(_ specs: [ServiceSpec], id: String = "", dryRun: Bool = false)
    -> Warren_V1_ApplyServicesRequest
  {
    .with {
      $0.intent.services = specs.map { spec in .with { $0.spec = spec.wire } }
      $0.requestID = id
      $0.dryRun = dryRun
    }
  }

  private static func apply(_ client: WarrenClient, _ specs: [ServiceSpec]) async throws -> [ClusterService] {
    try await client.call { try await $0.applyServices(request(specs)) }.services.map { try ClusterService(wire: $0) }
  }

  @Test func applyingSeveralServicesIsOneTransaction() async throws {
    try await APIFixture.run { fixture in
      let before = fixture.log.count
      let made = try await Self.apply(
        fixture.client, [APIFixture.spec("web", replicas: 2), APIFixture.spec("db")])
      try #require(made.map(\.spec.name) == ["web", "db"] && fixture.log.count == before + 1)
      #expect(Set(made.map(\.meta.version)).count == 1)

      var web = made[0].spec
      web.task.container.image = "nginx:2"
      let changed = try await Self.apply(fixture.client, [web, made[1].spec, APIFixture.spec("cache")])
      try #require(changed.map(\.revision) == [2, 1, 1] && changed[0].rollout?.state == .running)
      #expect(changed[1].meta.version == made[1].meta.version, "what is so already is not written")
      #expect(fixture.log.count == before + 2)
      let same = try await Self.apply(fixture.client, changed.map(\.spec))
      #expect(same.map(\.meta.version) == changed.map(\.meta.version))
    }
  }

  @Test func anApplyWithOneInvalidServiceChangesNothing() async throws {
    try await APIFixture.run { fixture in
      let client = fixture.client
      let web = try await client.createService(APIFixture.spec("web"))
      var global = APIFixture.spec("agent")
      global.mode = .global
      let agent = try await client.createService(global)
      let before = (fixture.log.count, fixture.store.view)
      func refuses(_ code: WarrenError.Code, _ part: String, _ specs: [ServiceSpec]) async {
        let refusal = await failure { _ = try await Self.apply(client, specs) }
        #expect(
          refusal?.code == code && refusal?.message.contains(part) == true, "\(part): \(refusal?.message ?? "accepted")"
        )
      }
      let new = APIFixture.spec("new")
      var bad = APIFixture.spec("bad")
      bad.task.container.image = ""
      var moded = agent.spec
      moded.mode = .replicated(replicas: 1)
      var ring = APIFixture.spec("ring")
      ring.startsAfter = ["ring2"]
      var ring2 = APIFixture.spec("ring2")
      ring2.startsAfter = ["RING"]
      var itself = APIFixture.spec("self")
      itself.startsAfter = ["Self"]
      await refuses(.invalidArgument, "no service is given", [])
      await refuses(.invalidArgument, "service \"bad\": the image is missing", [new, bad])
      await refuses(.invalidArgument, "service NEW is given twice", [new, APIFixture.spec("NEW")])
      await refuses(.invalidArgument, "mode of service agent cannot be changed", [new, moded])
      await refuses(.invalidArgument, "each would wait for the next", [new, ring, ring2])
      await refuses(.invalidArgument, "cannot wait for itself", [new, itself])
      await refuses(.invalidArgument, "exceed the", (0...Deploy.mostServices).map { APIFixture.spec("s\($0)") })
      #expect(fixture.log.count == before.0 && fixture.store.view == before.1)

      _ = try await client.deleteService("web")
      await refuses(.failedPrecondition, "is being deleted", [new, web.spec])
      #expect(fixture.store.view.service(named: "new") == nil)
    }
  }

  @Test func aDependencyCycleIsRefusedByCreateAndByUpdate() async throws {
    try await APIFixture.run { fixture in
      var web = APIFixture.spec("web")
      web.startsAfter = ["db"]
      _ = try await fixture.client.createService(web)
      var db = APIFixture.spec("db")
      let plain = db
      db.startsAfter = ["web"]
      let ring = db
      let created = await failure { _ = try await fixture.client.createService(ring) }
      #expect(created?.message.contains("db after web after db") == true)
      _ = try await fixture.client.createService(plain)
      let updated = await failure { _ = try await fixture.client.updateService("db", to: ring) }
      #expect(updated?.code == .invalidArgument && updated?.message.contains("db after web after db") == true)
    }
  }

  @Test func aRetriedApplyIsAnsweredWithoutRunningAgain() async throws {
    try await APIFixture.run { fixture in
      let request = Self.request([APIFixture.spec("web"), APIFixture.spec("db")], id: "once")
      let stub = fixture.client.stub
      let first = try await stub.applyServices(request).services
      let second = try await stub.applyServices(request).services
      #expect(first == second && fixture.store.view.services.count == 2)
      _ = try await fixture.client.scaleService("web", to: 7)
      #expect(
        try await stub.applyServices(request).services[0].spec.replicated.replicas == 7, "what came after it stays")
    }
  }

  @Test func aDryRunReportsTheResultAndStoresNothing() async throws {
    try await APIFixture.run { fixture in
      let web = try await fixture.client.createService(APIFixture.spec("web"))
      let before = (fixture.log.count, fixture.store.view)
      var changed = web.spec
      changed.task.container.image = "nginx:2"
      let request = Self.request([changed, APIFixture.spec("db")], id: "dry", dryRun: true)
      let services = try await fixture.client.stub.applyServices(request).services
      #expect(services.map(\.revision) == [2, 1] && services.map(\.spec.name) == ["web", "db"])
      #expect(fixture.log.count == before.0 && fixture.store.view == before.1)
    }
  }

  @Test func changesWithoutAnIntentAreAcceptedOnlyFromTheRestartOfThePreviousRelease() async throws {
    try await APIFixture.run { fixture in
      let web = try await fixture.client.createService(APIFixture.spec("web"))
      func send(version: UInt64, inactive: [String]) async -> WarrenError? {
        let request = Warren_V1_ApplyServicesRequest.with {
          $0.changes = [.with { $0.spec = web.spec.wire }]
          $0.changes[0].spec.task.container.image = "nginx:2"
          $0.changes[0].version = version
          $0.inactiveServices = inactive
        }
        return await failure { _ = try await fixture.client.call { try await $0.applyServices(request) } }
      }
      #expect(await send(version: web.meta.version, inactive: [])?.message.contains("upgrade it") == true)
      #expect(await send(version: 0, inactive: ["web"])?.code == .conflict)
      #expect(await send(version: web.meta.version + 1, inactive: ["web"])?.code == .conflict)
      #expect(await send(version: web.meta.version, inactive: ["web"]) == nil)
      #expect(fixture.store.view.service(web.id)?.revision == 2)
    }
  }

  @Test func getServiceListsTheDependenciesThatTheServiceIsWaitingFor() async throws {
    try await APIFixture.run { fixture in
      let db = try await fixture.client.createService(APIFixture.spec("db"))
      var web = APIFixture.spec("web")
      web.startsAfter = ["db"]
      _ = try await fixture.client.createService(web)
      func waits() async throws -> [String] {
        try await fixture.client.call { try await $0.getService(.with { $0.id = "web" }) }.service.waitingFor
      }
      #expect(try await waits() == ["db"])
      #expect(fixture.store.view.service(named: "web")?.wire.waitingFor == [], "it is not stored")
      try await fixture.addTask("t1", of: db)
      #expect(try await waits().isEmpty)
    }
  }
}
