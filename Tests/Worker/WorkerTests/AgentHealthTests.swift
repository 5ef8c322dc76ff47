import ClusterModel
import TestKit
import Testing

@testable import Worker

/// How health checks decide which ports a worker publishes and what it reports.
struct AgentHealthTests {
  private let readiness = HealthCheck(.http(port: 80, path: "/"))

  private func isReady(_ node: AgentFixture, _ wanted: Bool) async throws {
    try await eventually("its readiness is \(wanted)") { await node.manager.status("t")?.health?.isReady == wanted }
    try await eventually("the ports follow") { await node.engine.published == (wanted ? ["t-0"] : []) }
  }

  @Test func portsArePublishedOnlyWhileTheTaskIsReady() async throws {
    try await AgentFixture.with { node in
      await node.engine.setIll("t", "HTTP 503")
      try await node.life { _ in
        await node.manager.assign(node.task { $0.readiness = readiness })
        try await node.told(.running)
        try await isReady(node, false)
        await node.engine.setIll("t", nil)
        try await node.skipSleep()
        try await isReady(node, true)
      }
      // A restarted worker keeps the task ready before its first probe has returned.
      await node.engine.fail(.probing, .stuck)
      try await node.life { _ in
        try await node.told(.running)
        try await isReady(node, true)
      }
    }
  }

  /// The journal has no health for a task that was never ready. A restarted worker must not assume that it is ready.
  @Test func aWorkerRestartDoesNotPublishATaskThatWasNeverReady() async throws {
    try await AgentFixture.with { node in
      let ids: [TaskID] = ["own", "image", "live"]
      for id in ids { await node.engine.setIll(id, "HTTP 503") }
      await node.engine.setCheck(readiness, of: "web")
      try await node.life { _ in
        await node.manager.assign(node.task("own") { $0.readiness = readiness })
        await node.manager.assign(node.task("image"))
        await node.manager.assign(node.task("live") { $0.liveness = readiness })
        for id in ids { try await node.told(.running, of: id) }
        #expect(await node.engine.published == ["live-0"])
      }
      await node.engine.fail(.sweeping, .stuck)
      try await node.life { _ in
        try await eventually("the ports are restored") { await node.engine.reached.contains(.sweeping) }
        #expect(await node.engine.published == ["live-0"])
      }
    }
  }

  /// A stopping task may have a long grace period, during which it must get no new connections.
  @Test func aWorkerRestartDoesNotPublishAStoppingTask() async throws {
    try await AgentFixture.with { node in
      await node.engine.fail(.stopping, .stuck)
      try await node.life { _ in
        await node.manager.assign(node.task())
        try await node.told(.running)
        await node.manager.want(.shutdown, of: "t")
        try await node.told(.stopping)
      }
      await node.engine.fail(.sweeping, .stuck)
      try await node.life { _ in
        try await eventually("the ports are restored") { await node.engine.reached.contains(.sweeping) }
        #expect(await node.engine.published.isEmpty)
      }
    }
  }

  /// A publication that hangs must neither block the task's stop nor take effect after its end.
  @Test func aTaskCanBeStoppedEvenIfPublishingItsPortsHangs() async throws {
    try await AgentFixture.with { node in
      await node.engine.fail(.publishing, .stuck)
      try await node.life { _ in
        await node.manager.assign(node.task { $0.readiness = readiness })
        try await eventually("it is being published") { await node.engine.reached.contains(.publishing) }
        await node.manager.want(.remove, of: "t")
        try await node.gone()
        try await node.nothingLeft()
        #expect(await node.engine.published.isEmpty)
      }
    }
  }

  @Test func aFailedLivenessCheckRestartsTheTask() async throws {
    try await AgentFixture.with { node in
      var liveness = readiness
      (liveness.retries, liveness.interval) = (1, .seconds(1))
      try await node.life { _ in
        await node.manager.assign(node.task { $0.liveness = liveness })
        try await node.told(.running)
        await node.engine.setIll("t", "no answer within 3s")
        try await node.skipSleep()
        let waiting = try await node.told(.waiting)
        #expect(waiting.lastExit?.reason == "unhealthy: no answer within 3s" && waiting.health == nil)
        await node.engine.setIll("t", nil)
        try await node.skipSleep()
        try await node.told(.running, attempt: 1)
      }
    }
  }

  @Test func theImagesHealthCheckIsReported() async throws {
    try await AgentFixture.with { node in
      await node.engine.setCheck(readiness, of: "web")
      try await node.life { _ in
        await node.manager.assign(node.task())
        try await isReady(node, true)
        #expect(await node.manager.status("t")?.imageCheck == readiness)
      }
    }
  }
}
