import ClusterModel
import ClusterStore
import Testing

@testable import ManagerTestKit

@Suite struct NextImageTests {
  private func database(_ action: UpdatePolicy.FailureAction = .pause) throws -> RolloutFixture {
    var fixture = try RolloutFixture(replicas: 1) {
      $0.update.order = .stopFirst
      $0.update.failureAction = action
    }
    fixture.cluster.fetchesImages = false
    return fixture
  }

  @Test func theOldTaskRunsUntilItsNodeHasPulledTheNewImage() throws {
    var fixture = try database()
    let node = fixture.wanted.first?.nodeID
    // An empty node that would otherwise get the successor.
    try fixture.cluster.addNode("a")
    try fixture.update()
    fixture.cluster.loseLeader()
    try fixture.advance(.seconds(600))
    #expect(fixture.serving == ["1@1"] && fixture.wanted.first?.nextImage?.reference == "web:2")
    try fixture.cluster.answerImageRequests()
    try fixture.finish()
    #expect(fixture.serving == ["1@2"] && fixture.wanted.first?.nodeID == node)
  }

  @Test(arguments: [UpdatePolicy.FailureAction.pause, .proceed, .rollback])
  func aMissingImageLeavesTheOldTaskRunning(_ action: UpdatePolicy.FailureAction) throws {
    var fixture = try database(action)
    let before = fixture.wanted.map(\.id)
    try fixture.update()
    try fixture.cluster.answerImageRequests(failure: "no such tag")
    try fixture.finish()
    #expect(fixture.wanted.map(\.id) == before && fixture.serving == ["1@1"])
    #expect(fixture.rollout?.state == (action == .rollback ? .completed : .paused))
    #expect(fixture.rollout?.message.contains("no such tag") == true)
  }

  @Test func aResumedRolloutRequestsTheImageAgain() throws {
    var fixture = try database()
    try fixture.update()
    try fixture.cluster.answerImageRequests(failure: "denied")
    try fixture.advance(.seconds(1))
    try fixture.change { service, _ in try service.resumeRollout() }
    try fixture.cluster.answerImageRequests()
    try fixture.finish()
    #expect(fixture.serving == ["1@2"])
  }
}
