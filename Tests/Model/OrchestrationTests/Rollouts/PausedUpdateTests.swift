import ClusterModel
import Testing

@testable import ManagerTestKit

struct PausedUpdateTests {
  @Test(arguments: [UpdatePolicy.Order.startFirst, .stopFirst])
  func aLostSlotComesBackWithTheRevisionThatServed(order: UpdatePolicy.Order) throws {
    var fixture = try RolloutFixture(replicas: 1) { $0.update.order = order }
    let home = try #require(fixture.wanted.first?.nodeID)
    try fixture.update()
    try fixture.finish(bad: ["web:2"])
    try #require(fixture.rollout?.state == .paused)

    let node = order == .startFirst ? home : try #require(fixture.wanted.first?.nodeID)
    try fixture.cluster.loseNode(node, stored: true)
    for _ in 0..<5 {
      try fixture.advance(.seconds(1))
      try fixture.obey(bad: ["web:2"])
    }
    #expect(fixture.serving == ["1@1"])
    #expect(fixture.wanted.allSatisfy { $0.nodeID != node })
    #expect(fixture.rollout?.state == .paused)

    try fixture.update(image: "web:3")
    try fixture.finish()
    #expect(fixture.serving == ["1@3"])
  }

  @Test func soDoesASlotThatWasLostJustBeforeThePause() throws {
    var fixture = try RolloutFixture(replicas: 1) { $0.update.order = .startFirst }
    let home = try #require(fixture.wanted.first?.nodeID)
    try fixture.update()
    try fixture.cluster.loseNode(home, stored: true)
    for _ in 0..<60 {
      try fixture.advance(.seconds(1))
      try fixture.obey(bad: ["web:2"])
    }
    #expect(fixture.rollout?.state == .paused)
    #expect(fixture.serving == ["1@1"])
  }
}
