import ClusterModel
import Testing

@testable import ManagerTestKit

@Suite struct ImagePinTests {
  private let first = "sha256:" + String(repeating: "1", count: 64)
  private let second = "sha256:" + String(repeating: "2", count: 64)

  private func resolve(_ task: ClusterTask, to digest: String, isLoaded: Bool = false, in fixture: inout RolloutFixture)
    throws
  {
    var status = task.status
    status.isImageLoaded = isLoaded
    status.imageDigest = digest
    try fixture.cluster.report(task, status, from: try #require(task.nodeID))
    try fixture.settle()
  }

  private func pinned() throws -> RolloutFixture {
    var fixture = try RolloutFixture(replicas: 2)
    try resolve(fixture.wanted[0], to: first, in: &fixture)
    return fixture
  }

  @Test func laterReplicasGetTheDigestOfTheFirstPull() throws {
    var fixture = try pinned()
    try fixture.change { service, _ in service.spec.mode = .replicated(replicas: 3) }
    #expect(fixture.service.imageDigests == [1: first] && fixture.wanted.last?.imageDigest == first)
  }

  @Test func aTaskIsReplacedIfItsImageDiffersFromThePinnedDigest() throws {
    var fixture = try pinned()
    let (kept, other) = (fixture.wanted[0], fixture.wanted[1])
    try resolve(other, to: second, in: &fixture)
    #expect(
      fixture.wanted.map(\.imageDigest) == ["", first] && fixture.wanted[0].id == kept.id
        && fixture.serving == ["1@1", "2@1"])
  }

  @Test func theImagePinChangesOnlyOnAForcedUpdateOrARollback() throws {
    var fixture = try pinned()
    try fixture.change { service, now in
      var template = service.spec.task
      template.container.env = ["A=b"]
      service.update(to: template, at: now)
    }
    try fixture.finish()
    try #require(fixture.wanted.map(\.imageDigest) == [first, first])
    try fixture.update(image: "web:1", force: true)
    try fixture.finish()
    #expect(fixture.wanted.allSatisfy { $0.imageDigest.isEmpty && $0.rollbackImage == "web:1@\(first)" })
    try resolve(fixture.wanted[0], to: second, in: &fixture)
    try fixture.change { service, now in try service.rollBack(to: nil, at: now) }
    try fixture.finish()
    #expect(
      fixture.wanted.map(\.imageDigest) == [first, first]
        && fixture.service.imageDigests == [1: first, 2: first, 3: second])
  }

  @Test func aLocallyLoadedImageIsPinnedButItsDigestMayDifferBetweenNodes() throws {
    var fixture = try RolloutFixture(replicas: 2)
    let ids = fixture.wanted.map(\.id)
    try resolve(fixture.wanted[0], to: first, isLoaded: true, in: &fixture)
    try resolve(fixture.wanted[1], to: second, isLoaded: true, in: &fixture)
    #expect(fixture.service.imageDigests == [1: first] && fixture.wanted.map(\.id) == ids)
  }

  @Test(arguments: [("web", "web:latest@d"), ("host:5000/web", "host:5000/web:latest@d"), ("web:1", "web:1@d")])
  func pinningAnImageKeepsItsTagOrAddsTheLatestTag(image: String, pinned: String) {
    #expect(ContainerSpec(image: image).image(pinnedTo: "d") == pinned)
  }

  @Test func anImageIsNotPinnedIfAWorkerReportsAnInvalidDigest() throws {
    var fixture = try RolloutFixture(replicas: 1)
    try resolve(fixture.wanted[0], to: "latest", in: &fixture)
    #expect(fixture.service.imageDigests.isEmpty)
  }
}
