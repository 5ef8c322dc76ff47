import ClusterModel
import ClusterStore
import Consensus
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Conditions
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

@Suite struct LeaderLoopTests {
  private let clock = ManualClock()
  private let store: ClusterStore
  private let log: InstantLog
  private let reader: ConditionReader
  private let loops: LoopContext
  private let isFailing = NIOLockedValueBox(true)
  private let full = WarrenError(.resourceExhausted, "the disk is full")

  init() {
    store = ClusterStore(now: { [clock] in clock.timestamp })
    log = InstantLog(store: store)
    reader = ConditionReader(store: store) { .alone }
    loops = LoopContext(store: store, clock: clock, failures: reader.loopFailures, logger: APIFixture.logger)
  }

  private var conditions: [Condition] { reader.conditions(in: store.view).filter { $0.kind == "loop-failing" } }

  private func start(retryDelay: Duration? = nil) -> Task<Void, Never> {
    Task {
      await LeaderLoop("test", in: loops, retryDelay: retryDelay).run {
        if isFailing.withLockedValue({ $0 }) { throw full }
        return .again(after: .seconds(7))
      }
    }
  }

  /// Ends the loop's next `count` sleeps, and waits for the one after.
  /// - Returns: the lengths of the ended sleeps, in seconds.
  @discardableResult
  private func skip(sleeps count: Int) async throws -> [Int64] {
    var lengths: [Int64] = []
    while true {
      try await eventually("the loop sleeps") { clock.sleepers > 0 }
      if lengths.count == count { return lengths }
      let length = try #require(clock.nextWakeup)
      lengths.append(length.components.seconds)
      clock.advance(by: length)
    }
  }

  @Test func aFailingLeaderLoopBacksOffAndRaisesAConditionUntilItSucceeds() async throws {
    let began = clock.timestamp
    let task = start()
    defer { task.cancel() }
    #expect(try await skip(sleeps: 6) == [2, 4, 8, 16, 30, 30])
    try await skip(sleeps: 6)
    #expect(conditions.isEmpty, "after 270 s")
    try await skip(sleeps: 1)
    let condition = try #require(conditions.first)
    #expect(condition.since == began)
    #expect(condition.detail.contains("disk") && !condition.summary.contains("disk"), "an alert quotes no error")
    isFailing.withLockedValue { $0 = false }
    try await skip(sleeps: 1)
    #expect(conditions.isEmpty)
    isFailing.withLockedValue { $0 = true }
    #expect(try await skip(sleeps: 2) == [7, 2])
  }

  @Test func aLeaderLoopWithAFixedRetryDelayDoesNotBackOff() async throws {
    let task = start(retryDelay: .seconds(1))
    defer { task.cancel() }
    #expect(try await skip(sleeps: 4) == [1, 1, 1, 1])
  }

  @Test func aChangeDuringALeaderLoopsPassCausesAnotherPass() async {
    var passes = 0
    await LeaderLoop("test", in: loops).run(wakingOn: [.service]) {
      passes += 1
      if passes == 1 { try await store.update { try $0.put(makeService("a")) } }
      if passes == 2 { try await store.update { try $0.put(makeNode("n1")) } }
      store.finishWatches()
      return .done
    }
    #expect(passes == 2, "a node does not wake it")
  }

  @Test func aLeaderLoopsFailureForOneObjectIsStillReportedAfterItSucceedsForAnotherObject() {
    let both = ["a", "b"].map { LeaderLoop("test", of: $0, in: loops) }
    for _ in 0..<3 {
      for loop in both { loop.recordFailure(full) }
      clock.advance(by: .seconds(150))
    }
    for loop in both {
      #expect(conditions.count == 1)
      loop.recordSuccess()
    }
    #expect(conditions.isEmpty)
  }

  @Test func failedSchedulingRaisesAConditionAndResumesWithinASecond() async throws {
    let spec = ServiceSpec(name: "web", mode: .replicated(replicas: 1), task: .init(container: .init(image: "web")))
    try await store.update { try $0.put(ClusterService(id: "web", spec: spec)) }
    log.fail(with: full)
    let control = ControlLoops(
      store: store, clock: clock, now: store.now, failures: loops.failures, logger: loops.logger)
    let task = Task { try await control.run() }
    defer { task.cancel() }
    try await skip(sleeps: 1)
    clock.advance(by: .seconds(300))
    #expect(try await skip(sleeps: 1) == [1])
    #expect(conditions.count == 1)
    log.fail(with: nil)
    clock.advance(by: .seconds(1))
    try await eventually("the task exists") { store.view.tasks.count == 1 && conditions.isEmpty }
  }
}
