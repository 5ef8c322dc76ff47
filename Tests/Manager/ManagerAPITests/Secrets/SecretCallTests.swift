import ClusterModel
import ClusterSecurity
import Foundation
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerAPI
@testable import ManagerCore
@testable import ManagerTestKit
@testable import NodeMembership
@testable import Stacks

@Suite(.timeLimit(.minutes(10))) struct SecretCallTests {
  @Test func aSecretsValueAppearsInNoAnswerEventOrSnapshot() async throws {
    try await SecretFixture.run { fixture in
      let created = try await fixture.create("db", "hunter2")
      let updated = try await fixture.update("db", "hunter3")
      let found = try await fixture.client.call { try await $0.getSecretByName(.with { $0.name = "db" }) }
      let listed = try await fixture.client.call { try await $0.listSecrets(.init()) }
      #expect(found.secret.version == 2 && listed.secrets == [found.secret])
      let view = fixture.store.view
      let answers = try [
        created.serializedData(), updated.serializedData(), found.serializedData(), listed.serializedData(),
      ]
      for bytes in try answers + view.rememberedEvents.map({ try $0.serializedData() }) + [Data(view.encodeSnapshot())]
      {
        #expect(bytes.range(of: Data("hunter".utf8)) == nil)
      }
      #expect(try StoreView(snapshot: view.encodeSnapshot(), index: view.index) == view)
    }
  }

  @Test func secretsAndConfigsHaveSeparateNamesAndOnlyConfigsCanBeRead() async throws {
    try await SecretFixture.run { fixture in
      let secret = try await fixture.create("site", "a")
      try await fixture.create("site", "b", kind: .config)
      #expect(await failure { try await fixture.create("SITE", "c") }?.code == .alreadyExists)
      let config = try await fixture.client.call {
        try await $0.getSecretByName(.with { ($0.kind, $0.name) = (.config, "site") })
      }
      #expect(config.data == Data("b".utf8))
      let asConfig = await failure {
        _ = try await fixture.client.call {
          try await $0.getSecretByName(.with { ($0.kind, $0.name) = (.config, secret.id) })
        }
      }
      #expect(asConfig?.code == .notFound)
    }
  }

  @Test(arguments: [ClusterSecret.Kind.secret, .config])
  func anOversizedSecretOrConfigIsRefused(_ kind: ClusterSecret.Kind) async throws {
    try await SecretFixture.run { fixture in
      let largest = String(repeating: "x", count: kind == .secret ? 500 << 10 : 1 << 20)
      try await fixture.create("big", largest, kind: kind)
      #expect(await failure { try await fixture.create("bigger", largest + "x", kind: kind) }?.code == .invalidArgument)
      #expect(await failure { try await fixture.update("big", largest + "x", kind: kind) }?.code == .invalidArgument)
    }
  }

  @Test func updatingASecretUpdatesItsServicesAndARollbackRestoresTheOldValue() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.create("db", "one")
      _ = try await fixture.client.createService(SecretFixture.spec("web", secret: "db"))
      _ = try await fixture.client.createService(APIFixture.spec("other"))
      #expect(try await fixture.update("db", "two").services.map(\.spec.name) == ["web"])
      #expect(try fixture.value(of: "web") == "two" && fixture.store.view.service(named: "other")?.revision == 1)
      try await fixture.rollBack("web")
      #expect(try fixture.value(of: "web") == "one")
      // The same value makes no version, but brings back a service that was rolled back.
      #expect(try await fixture.update("db", "two").secret.version == 2)
      #expect(try fixture.value(of: "web") == "two")
    }
  }

  @Test func updatingASecretUpdatesAllItsServicesEvenIfTheyExceedOneTransaction() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.create("db", "one")
      for number in 1...12 {
        var spec = SecretFixture.spec("s\(number)", secret: "db")
        spec.task.container.env = ["PADDING=" + String(repeating: "x", count: 100_000)]
        _ = try await fixture.client.createService(spec)
      }
      #expect(try await fixture.update("db", "two").services.count == 12)
      for number in 1...12 { #expect(try fixture.value(of: "s\(number)") == "two") }
    }
  }

  @Test func secretVersionsThatNoRevisionUsesAreDropped() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.create("db", "0")
      for number in 1...3 { try await fixture.update("db", "\(number)") }
      #expect(fixture.store.view.secretValues.map(\.version) == [4])
      _ = try await fixture.client.createService(SecretFixture.spec("web", secret: "db"))
      for number in 4...30 { try await fixture.update("db", "\(number)") }
      let service = try #require(fixture.store.view.service(named: "web"))
      let needed = ([service.spec.task] + service.revisions.map(\.task)).map { $0.container.secrets[0].version }
      let kept = Set(fixture.store.view.secretValues.map(\.version))
      #expect(kept.isSuperset(of: needed) && kept.count <= ClusterService.mostRevisions + 1)
    }
  }

  @Test func aSecretCannotBeDeletedWhileAServiceNeedsIt() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.create("db", "one")
      for name in ["web", "api"] { _ = try await fixture.client.createService(SecretFixture.spec(name, secret: "db")) }
      #expect(await failure { try await fixture.delete("db") }?.message.contains("services api, web") == true)
      _ = try await fixture.client.deleteService("api")
      _ = try await fixture.client.updateService("web", to: APIFixture.spec("web"))
      // The rollout may still return to the revision with the secret.
      #expect(await failure { try await fixture.delete("db") }?.message.contains("service web") == true)
      try await fixture.completeRollout(of: "web")
      try await fixture.delete("db")
      #expect(fixture.store.view.secrets.isEmpty && fixture.store.view.secretValues.isEmpty)
      // Another secret of that name is not the one that the revision had.
      try await fixture.create("db", "other")
      #expect(await failure { try await fixture.rollBack("web") }?.message.contains("has been deleted") == true)
    }
  }

  @Test func deletingASecretFailsIfAServiceConcurrentlyStartsUsingIt() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.create("db", "one")
      var deletion = StoreTransaction(base: fixture.store.view)
      try SecretRules.delete(try deletion.view.findSecret(.secret, "db"), in: &deletion)
      _ = try await fixture.client.createService(SecretFixture.spec("web", secret: "db"))
      var view = fixture.store.view
      #expect(throws: StoreRejection.self) { try view.apply(deletion.command(at: .epoch), index: view.index + 1) }
    }
  }

  @Test func creatingAServiceWithAMissingSecretIsRefused() async throws {
    try await SecretFixture.run { fixture in
      let refusal = await failure {
        _ = try await fixture.client.createService(SecretFixture.spec("web", secret: "db"))
      }
      #expect(refusal?.code == .notFound && fixture.store.view.services.isEmpty)
    }
  }

  @Test func aBinaryOrMemoryOnlySecretCannotBeAnEnvironmentVariable() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.create("binary", "a\0b")
      try await fixture.create("memory", "a") { $0.noOffline = true }
      try await fixture.create("text", "a")
      func use(_ name: String) async throws {
        var spec = APIFixture.spec(name)
        spec.task.container.secretEnv = [SecretReference(name: name, target: "VALUE")]
        _ = try await fixture.client.createService(spec)
      }
      for name in ["binary", "memory"] { #expect(await failure { try await use(name) }?.code == .failedPrecondition) }
      try await use("text")
      #expect(await failure { try await fixture.update("text", "a\0b") }?.message.contains("service text") == true)
      #expect(
        await failure { try await fixture.update("text", nil) { $0.noOffline = true } }?.code == .failedPrecondition)
      #expect(try fixture.value(of: "text") == "a")
    }
  }

  @Test func aRetriedSecretRequestIsAnsweredWithoutRunningAgain() async throws {
    try await SecretFixture.run { fixture in
      let first = try await fixture.create("db", "one") { $0.requestID = "r1" }
      #expect(try await fixture.create("db", "one") { $0.requestID = "r1" }.id == first.id)
      try await fixture.update("db", "two") { $0.requestID = "r2" }
      try await fixture.update("db", "three")
      #expect(try await fixture.update("db", "two") { $0.requestID = "r2" }.secret.version == 3)
    }
  }

  @Test func everyManagerCanDecryptSecretsSealedByANewlyPromotedManager() async throws {
    try await SecretFixture.run { fixture in
      let promoted = fixture.network.keys.adopting(SealingKeyring())
      let secret = ClusterSecret(id: "s", name: "db")
      try await fixture.store.update {
        try SecretRules.put(secret, value: try SecretSealer { promoted }.seal([1], as: secret, in: $0.view), in: &$0)
      }
      #expect(try fixture.sealer.open(secret.currentValue, in: fixture.store.view).data == [1])
      try await NodeAdmission(store: fixture.store, now: { NetworkFixture.start }) { promoted }.rotateAuthority()
      #expect(try NodeAdmission.authority(in: fixture.store.view, fixture.network.keys).trust.isRotating)
    }
  }

  @Test(arguments: [("nginx", "u"), ("https://a.example", "u"), ("a.example", ""), ("a.example", "a:b")])
  func aRegistryLoginNeedsAValidHostAndUser(_ host: String, _ user: String) async throws {
    try await SecretFixture.run { fixture in
      #expect(
        await failure { try await fixture.create(host, "p", kind: .registry) { $0.username = user } }?.code
          == .invalidArgument)
    }
  }
}
