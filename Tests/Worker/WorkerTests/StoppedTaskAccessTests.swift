import ClusterModel
import TestKit
import Testing

@testable import Worker

struct StoppedTaskAccessTests {
  @Test func aStoppedTaskCannotStartWhileFilesAreBeingCopiedToOrFromItsContainer() async throws {
    try await AgentFixture.with { node in
      try await node.life { agent in
        var task = node.task()
        task.control.isStopped = true
        await node.manager.assign(task)
        try await node.told(.waiting)
        let supervisor = try #require(await agent.supervisors["t"])
        let wasStopped = try await supervisor.stopped.withContainer { _ in
          supervisor.send(.assigned(node.task()))
          // Give a faulty supervisor, one that does not wait, the time to start the task.
          try await Task.sleep(for: .milliseconds(100))
          #expect(await node.manager.status("t")?.state == .waiting)
          #expect(await node.engine.running.isEmpty)
        }
        #expect(wasStopped)
        try await node.told(.running, attempt: 0)
        #expect(try await supervisor.stopped.withContainer { _ in } == false)
      }
    }
  }

  @Test func aFileCopyTimesOutOnlyWhileItWaitsForTheClient() async throws {
    let clock = ManualClock()
    let watch = StallWatch()
    let copy = Task { try await watch.run(clock: clock) { try await Task.sleep(for: .seconds(60)) } }
    func pass(seconds: Int) async throws {
      for _ in 0..<seconds / 5 {
        try await eventually("the watch sleeps") { clock.sleepers == 1 }
        clock.advance(by: .seconds(5))
      }
      try await eventually("the watch goes on") { clock.sleepers == 1 }
    }
    try await pass(seconds: 100)
    for _ in 0..<2 {
      watch.beginWait()
      try await pass(seconds: 60)
    }
    clock.advance(by: .seconds(5))
    let error = await #expect(throws: WarrenError.self) { try await copy.value }
    #expect(error?.code == .deadlineExceeded)
  }
}
