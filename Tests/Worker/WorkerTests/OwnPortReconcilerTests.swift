import ClusterModel
import Foundation
import Logging
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Worker

final class OwnPortReconcilerTests: Sendable {
  private actor Holder: PortHolder {
    nonisolated let use = OwnPort.Use.api
    let ownPort: OwnPort? = .api
    var moves: [Bool] = []

    func move(_ port: OwnPort) { moves.append(port.isYielded) }
  }

  private let directory = NSTemporaryDirectory() + "own-ports-\(UUID())"
  private let clock = ManualClock()
  private let refusal = NIOLockedValueBox<WarrenError?>(nil)
  private var record: YieldRecord { YieldRecord(dataDirectory: directory) }

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func task(_ id: TaskID = "t") -> ClusterTask {
    var task = ClusterTask.sample(id)
    task.spec.ports = [PublishedPort(hostPort: 8080, containerPort: 80)]
    return task
  }

  private func withDaemon(
    journal: Assignment, running: [AdoptedContainer] = [], _ body: (OwnPortReconciler, Holder) async throws -> Void
  ) async throws {
    let holder = Holder()
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let ports = try await OwnPortReconciler(holders: [holder], record: record, clock: clock, logger: logger) {
      [refusal] _ in
      if let error = refusal.withLockedValue({ $0 }) { throw error }
    }
    await ports.take(journal)
    async let _ = ports.run()
    _ = await ports.restore(running)
    try await body(ports, holder)
  }

  private func awaitSleep(_ time: Duration) async throws {
    try await eventually("a sleep of \(time)") { clock.sleepers(for: time) == 1 }
  }

  private func awaitYield() async throws { try await eventually("the yield") { !record.read().isEmpty } }

  @Test func theDaemonTakesItsPortBackFromTasksOnlyAfterThePortHasBeenUnusedForAWhile() async throws {
    try await withDaemon(journal: .complete([task()])) { ports, holder in
      try await awaitYield()
      await ports.take(.complete([]))
      try await awaitSleep(OwnPortReconciler.takeBackDelay)
      await ports.take(.complete([task("next")]))
      clock.advance(by: OwnPortReconciler.takeBackDelay)
      try await ports.inputs(for: task("next"))
      #expect(await ports.describe(NodeDescription(hostname: "")).ownPorts.map(\.isYielded) == [true])

      await ports.take(.complete([]))
      await ports.release("next-0")
      try await eventually("it is taken back") {
        clock.advance(by: OwnPortReconciler.takeBackDelay)
        return record.read().isEmpty
      }
      #expect(await holder.moves == [true, false])
    }
  }

  @Test func aTaskCannotTakeTheDaemonPortUntilTheAlternatePortIsOpen() async throws {
    refusal.withLockedValue { $0 = WarrenError(.failedPrecondition, "open 24781/tcp") }
    try await withDaemon(journal: .complete([task()])) { ports, holder in
      try await awaitSleep(OwnPortReconciler.retryDelay)
      let error = await #expect(throws: WarrenError.self) { try await ports.inputs(for: self.task()) }
      #expect(error?.message == "open 24781/tcp")
      #expect(await holder.moves.isEmpty)
      refusal.withLockedValue { $0 = nil }
      clock.advance(by: OwnPortReconciler.retryDelay)
      try await awaitYield()
    }
  }

  @Test func aRestartedDaemonStillLeavesItsPortToATaskEvenIfNoManagerIsReachable() async throws {
    try await withDaemon(journal: .complete([task()])) { _, _ in try await awaitYield() }
    refusal.withLockedValue { $0 = WarrenError(.unavailable, "no manager") }
    try await withDaemon(journal: .complete([task()])) { ports, holder in
      try await ports.inputs(for: task())
      #expect(await holder.moves == [true])
    }
  }

  @Test func theDaemonGivesItsPortToARunningContainerEvenWithoutAJournal() async throws {
    let container = AdoptedContainer(container: TaskContainer(task: task(), attempt: 0), isServing: true)
    try await withDaemon(journal: Assignment(), running: [container]) { _, holder in
      try await awaitYield()
      #expect(await holder.moves == [true])
    }
  }

  @Test func aPortPublishedClusterWideConflictsWithADaemonPortOnlyIfTheProtocolAlsoMatches() {
    var endpoint = TaskEndpoint(id: "t", service: "s", node: "other", address: IPv4Address(rawValue: 2))
    endpoint.meshPorts = [8080, 51820].map { PublishedPort(hostPort: $0, containerPort: 80) }
    var state = Assignment()
    state.network.updated = [.endpoint(endpoint)]
    var demand = PortDemand()
    demand.apply(state)
    #expect(demand.wants(.api) && !demand.wants(.mesh))
    state.network = Changes(removed: state.network.updated.map(\.id))
    demand.apply(state)
    #expect(!demand.wants(.api))
  }
}
