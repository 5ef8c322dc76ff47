import ClusterModel
import Testing

@Suite struct AddressFitnessTests {
  private func fitness(_ reach: AddressFitness.Reach, for time: Duration = .seconds(60)) -> AddressFitness {
    var fitness = AddressFitness()
    fitness.observe(reach, at: .zero)
    fitness.observe(reach, at: time)
    return fitness
  }

  @Test(arguments: [true, false])
  func aNodeIsIneligibleForTheFloatingAddressIfAllPeersAndAnyServiceAreUnreachable(hasSession: Bool) {
    let reach = AddressFitness.Reach(hasSession: hasSession, peers: 2, silentPeers: 2, lostServices: 1)
    #expect(fitness(reach, for: .seconds(5)).isFit)
    var fitness = fitness(reach, for: AddressFitness.settlingTime)
    #expect(!fitness.isFit)
    fitness.observe(.init(peers: 2), at: .seconds(7))
    #expect(fitness.isFit && !fitness.yieldsToOtherHolder)
  }

  @Test func aNodeStaysEligibleForTheFloatingAddressIfOnlyManagersAreUnreachable() {
    let fitness = fitness(.init(hasSession: false, peers: 2))
    #expect(fitness.isFit && !fitness.yieldsToOtherHolder)
  }

  @Test(arguments: [true, false]) func aNodeKeepsFloatingAddressEligibilityIfOneOfTwoPeersDies(hasSession: Bool) {
    #expect(fitness(.init(hasSession: hasSession, peers: 2, silentPeers: 1, lostServices: 1)).isFit)
  }

  @Test func aNodeWithNoPeersButAllServicesReachableCanHoldTheFloatingAddressButDefersToAnotherHolder() {
    let fitness = fitness(.init(hasSession: false, peers: 2, silentPeers: 2))
    #expect(fitness.isFit && fitness.yieldsToOtherHolder)
  }

  @Test func floatingAddressElectionPrefersEligibleNodesThenTheCurrentHolderThenHigherRank() {
    #expect(AddressFitness.highestRank < AddressFitness.holderWeight)
    #expect(AddressFitness.highestRank + AddressFitness.holderWeight < AddressFitness.fitWeight)
  }
}
