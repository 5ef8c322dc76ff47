import ClusterModel
import TestKit
import Testing

@testable import Worker

/// The steps of a task's first start wait for the next report.
struct DeferredReportTests {
  private static let delay = Duration.milliseconds(500)

  /// Runs `body` once a first task runs, which shows that `running` is reported without any time passing.
  private func withRunningAgent(_ body: (AgentFixture) async throws -> Void) async throws {
    try await AgentFixture.with { fixture in
      var node = fixture
      node.reportDelay = Self.delay
      try await node.life { [node] _ in
        await node.manager.assign(node.task("first"))
        try await node.told(.running, of: "first")
        try await body(node)
      }
    }
  }

  @Test func aStartThatHangsIsReportedAfterTheDelay() async throws {
    try await withRunningAgent { node in
      await node.engine.fail(.starting, .stuck)
      await node.manager.assign(node.task())
      try await eventually("the start is reported") {
        node.clock.advance(by: Self.delay)
        return await node.manager.status("t")?.state == .starting
      }
    }
  }

  @Test func aTaskWithMountsIsReportedAtOnce() async throws {
    try await withRunningAgent { node in
      await node.engine.fail(.starting, .stuck)
      await node.manager.assign(node.task { $0.container.mounts = [Mount(kind: .bind, source: "/a", target: "/a")] })
      try await node.told(.starting)
    }
  }

  @Test func aDeferredStatusIsQueuedWithoutASignal() async {
    let outbox = ReportOutbox()
    var signals = outbox.signals().makeAsyncIterator()
    await signals.next()
    let update = TaskStatusUpdate(taskID: "t", status: TaskStatus(state: .preparing))
    outbox.add(update, isDeferred: true)
    // A newer stream finishes the first.
    _ = outbox.signals()
    let wasSignalled = await signals.next() != nil
    #expect(!wasSignalled)
    #expect(outbox.take() == [update])
  }

  @Test func onlyTheStepsOfAFirstStartCanBeDeferred() async throws {
    try await AgentFixture.with { node in
      for attempt in 0...1 {
        let deferred = TaskState.allCases.filter { state in
          var status = TaskStatus(state: state)
          status.attempt = attempt
          return ReportOutbox.canDefer(status, of: node.task())
        }
        #expect(deferred == (attempt == 0 ? [.preparing, .starting] : []))
      }
    }
  }
}
