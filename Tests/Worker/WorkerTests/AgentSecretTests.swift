import ClusterModel
import Foundation
import GRDB
import TestKit
import Testing

@testable import Worker

/// Needs root: the secrets are on a real tmpfs while the fake engine reads them.
@Suite(.timeLimit(.minutes(10))) struct AgentSecretTests {
  private static let away = WarrenError(.unavailable, "no manager")

  private func secret(isMemoryOnly: Bool = false) -> NodeSecret {
    var secret = NodeSecret(id: "s.1", name: "db", data: Array("hunter2".utf8))
    secret.isMemoryOnly = isMemoryOnly
    return secret
  }

  private func task(_ node: AgentFixture) -> ClusterTask {
    var reference = SecretReference(name: "db", target: "/run/secrets/db", mode: 0o400)
    (reference.secretID, reference.version) = ("s", 1)
    return node.task { $0.container.secrets = [reference] }
  }

  private func start(_ secret: NodeSecret, on node: AgentFixture) async throws {
    await node.manager.grant([secret])
    await node.manager.assign(task(node))
    try await node.life { _ in _ = try await node.told(.running) }
    #expect(await node.engine.inputs["t-0"] == ["/run/secrets/db": "hunter2"])
  }

  private func rebootOffline(_ node: AgentFixture) async {
    await node.manager.refuse(Self.away)
    await node.engine.losePower()
  }

  /// Lets restart and reconnect delays pass until the condition holds.
  private func advance(_ node: AgentFixture, until condition: @escaping @Sendable () async throws -> Bool) async throws
  {
    try await eventually("the worker gets there") {
      if let delay = node.clock.nextWakeup { node.clock.advance(by: delay) }
      return try await condition()
    }
  }

  @Test func aRebootWithoutManagersStartsTheTaskWithItsSecret() async throws {
    try await AgentFixture.with { node in
      try await start(secret(), on: node)
      for file in try FileManager.default.subpathsOfDirectory(atPath: node.directory) {
        #expect(
          FileManager.default.contents(atPath: "\(node.directory)/\(file)")?.range(of: Data("hunter2".utf8)) == nil,
          "\(file)")
      }
      #expect(try FileManager.default.contentsOfDirectory(atPath: "\(node.directory)/mounts").isEmpty)
      await rebootOffline(node)
      try await node.life { _ in try await advance(node) { await node.engine.inputs["t-1"] != nil } }
      #expect(await node.engine.inputs["t-1"] == ["/run/secrets/db": "hunter2"])
    }
  }

  @Test(arguments: [true, false]) func aTaskWaitsForASecretThatIsNotOnDisk(isMemoryOnly: Bool) async throws {
    try await AgentFixture.with { node in
      try await start(secret(isMemoryOnly: isMemoryOnly), on: node)
      if isMemoryOnly {
        #expect(try await Journal(path: node.journalPath).secrets.read().records.map(\.data) == [nil])
      } else {
        try FileManager.default.removeItem(atPath: "\(node.directory)/security/journal-key")
      }
      await rebootOffline(node)
      try await node.life { agent in
        let reason = isMemoryOnly ? "secret db; it is --no-offline" : "secret db; this node has no copy"
        try await advance(node) { await agent.outbox.latest(of: "t")?.message.contains(reason) == true }
        #expect(await node.engine.inputs["t-1"] == nil)
        await node.manager.refuse(nil)
        try await advance(node) { await node.manager.status("t")?.attempt == 1 }
        try await node.told(.running, attempt: 1)
      }
      #expect(await node.engine.inputs["t-1"] == ["/run/secrets/db": "hunter2"])
    }
  }

  @Test func aTaskThatWaitsForASecretCanBeStopped() async throws {
    try await AgentFixture.with { node in
      await node.manager.assign(task(node))
      try await node.life { _ in
        try await eventually("it says why") {
          await node.manager.status("t")?.message.contains("waiting for a manager") == true
        }
        await node.manager.want(.remove, of: "t")
        try await node.gone()
        try await node.nothingLeft()
      }
    }
  }

  @Test func anUnassignedSecretIsErasedFromTheJournalFiles() async throws {
    try await AgentFixture.with { node in
      try await start(secret(), on: node)
      let journal = try Journal(path: node.journalPath)
      let sealed = try #require(
        try await journal.database.read { try Data.fetchOne($0, sql: "SELECT sealed FROM secret") })
      await node.manager.grant([])
      try await node.life { _ in
        try await eventually("no file has it") {
          ["", "-wal"].allSatisfy {
            FileManager.default.contents(atPath: node.journalPath + $0)?.range(of: sealed) == nil
          }
        }
      }
      #expect(try await journal.secrets.read().records.isEmpty)
    }
  }

  @Test func aContainerGetsItsSecretVariablesAndOnlyTheLoginForItsRegistry() async throws {
    try await AgentFixture.with { node in
      let logins = ["docker.io", "other.example"].map {
        NodeSecret(id: .init($0), kind: .registry, name: $0, data: Array($0.utf8))
      }
      var task = task(node)
      task.spec.container.secretEnv = exchange(&task.spec.container.secrets, with: [])
      task.spec.container.secretEnv[0].target = "PASSWORD"
      await node.manager.grant([secret()] + logins)
      await node.manager.assign(task)
      try await node.life { _ in _ = try await node.told(.running) }
      #expect(await node.engine.inputs["t-0"] == ["PASSWORD": "hunter2", "login": "docker.io"])
    }
  }
}
