import ClusterModel
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Worker

/// How the agent drives its reconcilers.
@Suite(.timeLimit(.minutes(10))) struct ReconcilerListTests {
  /// The calls that reconcilers got, as `call name`.
  private final class Calls: Sendable {
    let made = NIOLockedValueBox<[String]>([])
    /// The calls that fail, once each.
    let failing = NIOLockedValueBox<Set<String>>([])
    let states = NIOLockedValueBox<[Assignment]>([])
    let adopted = NIOLockedValueBox<[AdoptedContainer]>([])

    /// Returns the calls since the last `take`, and clears them.
    func take() -> String { made.withLockedValue { exchange(&$0, with: []) }.joined(separator: ", ") }

    func note(_ call: String) throws {
      made.withLockedValue { $0.append(call) }
      guard failing.withLockedValue({ $0.remove(call) }) != nil else { return }
      throw WarrenError(.failedPrecondition, "\(call) failed")
    }
  }

  private struct Recorder: NodeReconciler {
    let name: String
    let calls: Calls
    var broken: Set<String> = []

    func take(_ state: Assignment) async { calls.states.withLockedValue { $0.append(state) } }

    func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
      calls.adopted.withLockedValue { $0 = running }
      try calls.note("restore \(name)")
      return broken
    }

    func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
      try calls.note("prepare \(name)")
      defer { try? calls.note("unwind \(name)") }
      var inputs = request.inputs
      inputs.env.append("\(name)=after \(inputs.env.count)")
      return try await create(inputs)
    }

    func transition(_ container: TaskContainer, to stage: ContainerStage) async throws {
      try calls.note("\(stage) \(name)")
    }

    func release(_ containerID: String) async throws { try calls.note("release \(name)") }
    func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws { try calls.note("sweep \(name)") }
    func leave() async { try? calls.note("leave \(name)") }
  }

  private let calls = Calls()

  private func withNode(_ body: (AgentFixture) async throws -> Void) async throws {
    try await AgentFixture.with { original in
      var node = original
      node.reconcilers = [Recorder(name: "a", calls: calls), Recorder(name: "b", calls: calls)]
      try await body(node)
    }
  }

  @Test func reconcilersAreSetUpInOrderAndTornDownInReverse() async throws {
    try await withNode { node in
      try await node.life { agent in
        try await eventually("it has recovered") { await agent.isConnected }
        #expect(calls.take() == "restore a, restore b, sweep b, sweep a")
        await node.manager.assign(node.task())
        try await node.told(.running)
        #expect(
          calls.take() == "prepare a, prepare b, unwind b, unwind a, starting a, starting b, serving a, serving b")
        #expect(await node.engine.inputs["t-0"] == ["a": "after 0", "b": "after 1"])
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
        #expect(calls.take() == "stopping b, stopping a, removing b, removing a, release b, release a")
        try await eventually("the task is forgotten") { await !agent.has("t") }
        #expect(await agent.dismiss(within: .seconds(1)))
        #expect(calls.take() == "leave b, leave a")
      }
    }
  }

  @Test func allReconcilersCleanUpAfterAFailedPreparationBeforeTheRetry() async throws {
    calls.failing.withLockedValue { $0 = ["prepare b"] }
    try await withNode { node in
      try await node.life { _ in
        await node.manager.assign(node.task())
        #expect(try await node.told(.waiting).message == "prepare b failed")
        #expect(calls.take().hasSuffix("prepare a, prepare b, unwind a, removing b, removing a, release b, release a"))
        #expect(await node.engine.inputs.isEmpty)
        try await node.skipSleep()
        try await node.told(.running, attempt: 1)
      }
    }
  }

  @Test func reconcilersCleanUpInReverseOrderOnlyAfterTheContainerIsRemoved() async throws {
    try await withNode { node in
      try await node.life { _ in
        await node.manager.assign(node.task())
        try await node.told(.running)
        await node.engine.fail(.removing, .error(WarrenError(.internalError, "busy")))
        calls.failing.withLockedValue { $0 = ["release b"] }
        await node.manager.want(.remove, of: "t")
        for ending in ["stopping a, removing b, removing a", "removing a, release b"] {
          try await eventually("it waits to try again") { node.clock.nextWakeup != nil }
          #expect(calls.take().hasSuffix(ending))
          try await node.skipSleep()
        }
        try await node.nothingLeft()
        #expect(calls.take().hasSuffix("release b, release a"))
      }
    }
  }

  @Test func aContainerStillGetsItsStopSignalWhenAReconcilerFailsToDrainIt() async throws {
    calls.failing.withLockedValue { $0 = ["stopping b"] }
    try await withNode { node in
      try await node.life { _ in
        await node.manager.assign(node.task())
        try await node.told(.running)
        await node.manager.want(.shutdown, of: "t")
        #expect(try await node.told(.shutdown).lastExit?.code == 143)
      }
    }
  }

  @Test(arguments: [false, true])
  func aContainerAdoptedAfterAWorkerRestartIsNotSetUpAgainButIsCleanedUpOnRemoval(losesJournal: Bool) async throws {
    try await withNode { node in
      await node.manager.assign(node.task())
      try await node.life { _ in _ = try await node.told(.running) }
      if losesJournal { node.loseJournal() }
      _ = calls.take()
      try await node.life { agent in
        try await eventually("it has recovered") { await agent.isConnected }
        #expect(calls.adopted.withLockedValue { $0.map { "\($0.container.id) \($0.isServing)" } } == ["t-0 true"])
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
      }
      let made = calls.take()
      #expect(!made.contains("prepare") && made.hasSuffix("release b, release a"), "\(made)")
    }
  }

  @Test func aContainerThatAReconcilerCannotAdoptIsRestarted() async throws {
    try await AgentFixture.with { original in
      var node = original
      for id in ["t", "u"] { await node.manager.assign(node.task(TaskID(id))) }
      try await node.life { _ in try await eventually("both run") { await node.engine.running.count == 2 } }
      node.reconcilers = [Recorder(name: "a", calls: calls, broken: ["t-0"])]
      try await node.life { _ in
        try await node.skipSleep()
        try await node.told(.running, attempt: 1)
        #expect(await node.engine.starts == ["t": 2, "u": 1])
      }
    }
  }

  @Test func reconcilersStartFromTheJournalWhenNoManagerIsReachable() async throws {
    try await withNode { node in
      let secret = NodeSecret(id: "s.1", name: "db", data: [1])
      await node.manager.grant([secret])
      await node.manager.assign(node.task())
      try await node.life { _ in _ = try await node.told(.running) }
      await node.manager.refuse(WarrenError(.unavailable, "no manager"))
      calls.states.withLockedValue { $0 = [] }
      try await node.life { agent in try await eventually("it has recovered") { await agent.hasRecovered } }
      let state = try #require(calls.states.withLockedValue { $0.first })
      #expect(state.secrets.updated == [secret] && state.tasks.updated.map(\.id) == ["t"] && !state.isComplete)
    }
  }
}
