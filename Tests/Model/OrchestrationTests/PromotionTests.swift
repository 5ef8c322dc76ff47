import ClusterModel
import Orchestration
import Testing

/// The times of an automatic failover, which the simulator judges only loosely.
struct PromotionTests {
  private func obstacle(silence: Int, connectedFor: Int, hasHeard: Bool = true, age: Int = 60) -> Promotion.Obstacle? {
    let terms = LeaseTerms(epoch: 1, generation: 1, primary: "a", standby: "b", isAutomatic: true)
    let standby = GrantorStatus(
      remaining: .zero, silence: .seconds(silence), hasHeardPrimary: hasHeard, revokedFor: nil)
    var leader = LeaseGrantor(.leader)
    let seen = leader.observe(standby, connectedFor: .seconds(connectedFor), now: .seconds(connectedFor))
    return Promotion.obstacle(
      terms, maxLoss: .seconds(900), isPrimaryDown: true,
      replica: Promotion.Replica(epoch: 1, generation: 1, isFenced: true, age: .seconds(age)),
      leader: leader.status(terms: terms, durable: terms, now: .seconds(max(silence, 13))),
      standby: seen)
  }

  @Test func aStandbyIsPromotedAsSoonAsADeadPrimarysLeaseEnds() {
    #expect(obstacle(silence: 13, connectedFor: 1000) == nil)
    #expect(obstacle(silence: 15, connectedFor: 10) == nil, "the primary was also the leader")
  }

  @Test func aNewlyBootedStandbyIsNotPromotedUntilThePrimaryHasHadTimeToReturn() {
    #expect(obstacle(silence: 1, connectedFor: 5) == .primaryMayReturn)
    #expect(obstacle(silence: 300, connectedFor: 29) == .primaryMayReturn)
    #expect(obstacle(silence: 300, connectedFor: 30) == nil)
    #expect(obstacle(silence: 119, connectedFor: 115, hasHeard: false) == .primaryMayReturn)
    #expect(obstacle(silence: 120, connectedFor: 116, hasHeard: false) == nil)
  }

  @Test func aStaleStandbyIsNotPromoted() { #expect(obstacle(silence: 13, connectedFor: 1000, age: 901) == .tooOld) }
}
