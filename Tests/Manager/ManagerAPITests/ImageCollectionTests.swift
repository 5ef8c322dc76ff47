import ClusterModel
import NIOConcurrencyHelpers
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit

@Suite(.timeLimit(.minutes(10))) struct ImageCollectionTests {
  private static let start = Timestamp(seconds: 1_700_000_000)

  private func name(_ short: String) -> String { "docker.io/library/\(short)" }

  /// Runs `body` with a node that has these loaded images.
  private func run(_ images: [String], _ body: @Sendable (APIFixture) async throws -> Void) async throws {
    try await APIFixture.run { fixture in
      try await fixture.addNode(APIFixture.nodeID)
      for image in images.map(name) {
        let record = ImageRecord(reference: image, digests: ["d"], archiveBytes: 1)
        try await fixture.store.update { try ImageRecords.record(record, on: APIFixture.nodeID, in: &$0) }
        fixture.node.state.withLockedValue {
          $0.images.append(NodeImage(reference: image, digest: "d", sizeBytes: 1, createdAt: .epoch))
        }
      }
      try await body(fixture)
    }
  }

  private func changeNode(_ fixture: APIFixture, _ change: (inout ClusterNode) -> Void) async throws {
    try await fixture.store.update { transaction in
      var node = try #require(transaction.view.node(APIFixture.nodeID))
      change(&node)
      try transaction.put(node)
    }
  }

  /// Gives the service `web` these revisions, the current one last, and collects images. An empty list deletes `web`.
  private func deploy(_ images: [String], revision: UInt64 = 20, _ fixture: APIFixture) async throws {
    try await fixture.store.update { transaction in
      let old = transaction.view.service(named: "web")
      guard let current = images.last else { return try transaction.remove(#require(old)) }
      var service = old ?? ClusterService(id: "s1", spec: APIFixture.spec("web"))
      service.spec.task.container.image = current
      service.revision = revision
      service.revisions = images.dropLast().map {
        ServiceRevision(number: 0, task: TaskSpec(container: ContainerSpec(image: $0)), madeAt: .epoch)
      }
      try transaction.put(service)
    }
    let loops = LoopContext(store: fixture.store, logger: APIFixture.logger)
    try await ImageCollector(loops: loops) { _ in fixture.node }.collect()
  }

  private func present(_ fixture: APIFixture) -> [String] {
    fixture.node.state.withLockedValue { $0.images.map(\.reference) }
  }

  private func expired(after time: Duration, _ fixture: APIFixture) -> [String] {
    ImageRetention(now: Self.start + time).expired(in: fixture.store.view)[APIFixture.nodeID] ?? []
  }

  @Test func `An image is removed once no revision in the service's history uses it`() async throws {
    try await run(["app:1", "app:2", "app:3"]) { fixture in
      try await deploy(["app:1", "app:2"], fixture)
      #expect(present(fixture).count == 3)
      try await deploy(["app:2", "app:3"], fixture)
      #expect(present(fixture) == [name("app:2"), name("app:3")])
      #expect(fixture.store.view.images.map(\.id.rawValue).sorted() == present(fixture))
    }
  }

  @Test func `A loaded image stays until a prune, however short the disk`() async throws {
    try await run(["app:1", "new:1"]) { fixture in
      try await deploy(["app:1"], fixture)
      try await deploy([], fixture)
      try await changeNode(fixture) { $0.diskPressure = "nearly full" }
      #expect(expired(after: ImageRetention.period * 2, fixture).isEmpty)
    }
  }

  @Test func `Unused images of a registry stay for a week, or until space is short`() async throws {
    try await run(["app:1", "new:1"]) { fixture in
      try await fixture.store.update { transaction in
        for var record in transaction.view.images {
          record.origin = .registry
          try transaction.put(record)
        }
      }
      try await deploy(["app:1"], fixture)
      try await deploy([], fixture)
      try await deploy(["app:mistyped"], revision: 1, fixture)
      #expect(present(fixture).count == 2 && expired(after: .seconds(6 * 86_400), fixture).isEmpty)
      #expect(expired(after: ImageRetention.period, fixture).count == 2)
      try await changeNode(fixture) { $0.diskPressure = "nearly full" }
      #expect(expired(after: .zero, fixture) == [name("app:1")])
      #expect(expired(after: ImageRetention.periodBeforeFirstUse, fixture).count == 2)
    }
  }

  @Test func `Images are not garbage-collected on an outdated node`() async throws {
    try await run(["app:1", "app:2"]) { fixture in
      try await changeNode(fixture) { $0.description.featureLevel = .outdated }
      try await deploy(["app:1"], fixture)
      try await deploy(["app:2"], fixture)
      #expect(present(fixture).count == 2)
    }
  }

  @Test(arguments: [false, true]) func `Prune keeps images that a rollback could need`(allNodes: Bool) async throws {
    try await run(["app:1", "app:2", "dropped:1", "other:1"]) { fixture in
      try await deploy(["app:1", "app:2"], fixture)
      var kept = StackDeploy(stack: "shop", number: 1)
      kept.images = ["shop_old": "dropped:1"]
      try await fixture.store.update { [kept] in try $0.put(kept) }
      for dryRun in [true, false] {
        var request = Warren_V1_PruneImagesRequest()
        request.allNodes = allNodes
        request.dryRun = dryRun
        let answer = try await fixture.client.call { [request] in try await $0.pruneImages(request) }
        #expect(answer.references == [name("other:1")] && present(fixture).count == (dryRun ? 4 : 3))
      }
    }
  }

  @Test func `Prune names a node that it could not reach`() async throws {
    try await run([]) { fixture in
      try await fixture.addNode("away")
      let answer = try await fixture.client.call { try await $0.pruneImages(.with { $0.allNodes = true }) }
      #expect(answer.notes == ["node away was not pruned: it is not connected"])
    }
  }
}
