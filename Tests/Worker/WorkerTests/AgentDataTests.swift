import ClusterModel
import TestKit
import Testing

@testable import Worker

struct AgentDataTests {
  private static func task(_ id: TaskID, on node: AgentFixture, path: String, readOnly: Bool = false) -> ClusterTask {
    var task = node.task(id) {
      $0.container.mounts = [Mount(kind: .bind, source: path, target: "/data", readOnly: readOnly)]
    }
    task.serviceName = id.rawValue
    return task
  }

  private let binding = VolumeBinding(ClusterVolume(id: "p", path: "/srv/db", on: "n1"), at: "/data", pins: true)

  @Test func aTaskWaitsUntilAnotherServiceStopsWritingToAnOverlappingPath() async throws {
    try await AgentFixture.with { node in
      try await node.life { _ in
        await node.engine.setStubborn("old")
        await node.manager.assign(Self.task("old", on: node, path: "/srv/db"))
        try await node.told(.running, of: "old")
        await node.manager.want(.shutdown, of: "old")
        var volume = ClusterVolume(id: "v", name: "data")
        volume.options = VolumeOptions(["type": "none", "o": "bind", "device": "/srv"])
        var device = node.task("device")
        device.volumes = [VolumeBinding(volume, at: "/data", pins: true)]
        await node.manager.assign(device)
        await node.manager.assign(Self.task("below", on: node, path: "/srv/db/wal/"))
        await node.manager.assign(Self.task("reader", on: node, path: "/srv/db", readOnly: true))
        await node.manager.assign(Self.task("beside", on: node, path: "/srv/db2"))
        for id: TaskID in ["reader", "beside"] { try await node.told(.running, of: id) }
        for id: TaskID in ["device", "below"] {
          try await eventually("\(id) says what it waits for") {
            await node.manager.status(id)?.message == "waiting for old.1 (task old) to stop; it still writes to /srv/db"
          }
        }
        #expect(await node.engine.running.keys.sorted() == ["beside-0", "old-0", "reader-0"])
        try await eventually("they start") {
          node.clock.advance(by: .seconds(1))
          return await node.engine.running.keys.sorted() == ["below-0", "beside-0", "device-0", "reader-0"]
        }
      }
    }
  }

  @Test func aRestoredTaskWaitsUntilAnotherTaskStopsUsingItsAnonymousVolume() async throws {
    try await AgentFixture.with { node in
      try await node.life { _ in
        let restored = node.task("restored")
        let volume = restored.newAnonymousVolume(at: "/data")
        var successor = node.task("successor")
        successor.volumes = [VolumeBinding(volume, at: "/data", pins: false)]
        await node.engine.setStubborn("successor")
        await node.manager.assign(successor)
        try await node.told(.running, of: "successor")
        await node.manager.want(.shutdown, of: "successor")
        try await node.told(.stopping, of: "successor")
        await node.manager.assign(restored)
        try await eventually("it says what it waits for") {
          await node.manager.status("restored")?.message.hasSuffix("it still uses volume \(volume.name)") == true
        }
        #expect(await node.engine.running.keys.sorted() == ["successor-0"])
      }
    }
  }

  @Test func aTaskFromARestoredClusterStateDoesNotStartUntilItsDataLocationIsVerified() async throws {
    try await AgentFixture.with { node in
      try await node.life { agent in
        for id: TaskID in ["t", "unwanted"] {
          var task = node.task(id)
          task.awaitsVerification = true
          await node.manager.assign(task)
        }
        await node.manager.assign(node.task("later"))
        try await node.told(.running, of: "later")
        #expect(await !agent.has("t"))
        await node.manager.want(.shutdown, of: "unwanted")
        try await node.told(.shutdown, of: "unwanted")
        await node.manager.assign(node.task())
        try await node.told(.running)
      }
      #expect(await node.engine.starts == ["t": 1, "later": 1])
    }
  }

  @Test func aRunningTasksNewHostPathBindingsAreSavedWithoutARestartAndSurviveLossOfTheJournal() async throws {
    try await AgentFixture.with { node in
      let journaled = { @Sendable in try await Journal(path: node.journalPath).load().first?.task.paths }
      var task = node.task()
      try await node.life { _ in
        await node.manager.assign(task)
        task.status = try await node.told(.running)
        task.paths = [binding]
        await node.manager.assign(task)
        try await eventually("they are journaled") { try await journaled() == [binding] }
        #expect(await node.engine.starts == ["t": 1])
        // A restored manager has older bindings. The task keeps its own, and is restarted as usual.
        task.awaitsVerification = true
        task.paths[0].dataID = "older"
        await node.manager.assign(task)
        await node.engine.exit("t-0", code: 1)
        try await node.told(.waiting)
        try await node.skipSleep()
        try await node.told(.running, attempt: 1)
      }
      node.loseJournal()
      await node.manager.refuse(WarrenError(.unavailable, "no manager here; try another"))
      try await node.life { agent in
        try await eventually("it is adopted") { await agent.has("t") }
        #expect(try await journaled() == [binding])
      }
    }
  }
}
