import ClusterModel
import TestKit
import Testing

@testable import Worker

@Suite(.timeLimit(.minutes(10))) struct AgentShutdownTests {
  private func order(_ services: KeyValuePairs<String, [String]>) -> [[String]] {
    let containers = services.map { name, startsAfter in
      var task = ClusterTask(
        id: TaskID(name), serviceID: ServiceID(name), serviceName: name, slot: 1, revision: 1,
        spec: TaskSpec(container: ContainerSpec(image: "i")))
      task.startsAfter = startsAfter
      return TaskContainer(task: task, attempt: 0)
    }
    return Agent.stopOrder(containers).map { $0.map(\.task.serviceName) }
  }

  @Test func aShutdownStopsDependentServicesFirst() {
    #expect(
      order(["db": [], "api": ["DB"], "web": ["api", "elsewhere"], "other": []]) == [
        ["web", "other"], ["api"], ["db"],
      ])
    #expect(order(["a": ["b"], "b": ["a"]]) == [["a", "b"]])
  }

  @Test func aTaskStoppedByAShutdownRestartsAtBootWithoutManagers() async throws {
    try await AgentFixture.with { node in
      await node.manager.assign(node.task { $0.restart.condition = .onFailure })
      try await node.life { agent in
        try await node.told(.running)
        await agent.stopContainersForShutdown()
        #expect(await node.engine.published.isEmpty)
        #expect(await node.manager.status("t")?.state == .running)
      }
      await node.manager.refuse(WarrenError(.unavailable, "no manager"))
      await node.engine.losePower()
      try await node.life { _ in
        try await eventually("it runs again") {
          if let delay = node.clock.nextWakeup { node.clock.advance(by: delay) }
          return await node.engine.starts["t"] == 2
        }
      }
    }
  }
}
