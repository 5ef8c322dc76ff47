import LeaseSimulator
import SimulationEngine
import Testing

@Suite struct LeaseSimulationTests {
  @Test func theLeaseSimulationViolatesNoInvariantAndExercisesEveryKindOfEvent() {
    var counts = Counts<LeaseSimulation.Happening>()
    for seed in UInt64(1)...60 {
      let simulation = LeaseSimulation(seed: seed, bug: nil)
      #expect(throws: Never.self, "make leases SEED=\(seed)") { try simulation.run() }
      counts.add(simulation.counts)
    }
    for happening in LeaseSimulation.Happening.allCases { #expect(counts[happening] > 0, "\(happening)") }
  }

  @Test func noFailoverHappensIfARebootedPrimaryContactsItsStandbyInTime() {
    #expect(throws: Never.self) { try LeaseSimulation(seed: 6382, bug: nil).run() }
  }

  /// The search begins at a seed that is known to show the bug, and goes on in case the simulation has changed since.
  @Test(arguments: SeededBug.allCases) func theLeaseSimulationDetectsEachInjectedBug(bug: SeededBug) {
    let known: [SeededBug: UInt64] = [
      .givesBackWithoutCopy: 17, .startNotStored: 26, .planTakenForDurable: 74, .restartRenewsFence: 18,
      .grantNotStored: 833, .startsWithoutGrant: 4, .noKernelFence: 7, .standbyNotAsked: 19, .noReadBarrier: 134,
      .leaseCountedFromAnswer: 19, .liftsFenceUnanswered: 5,
    ]
    #expect(throws: LeaseViolation.self) {
      for seed in known[bug, default: 1]...2000 { try LeaseSimulation(seed: seed, bug: bug).run() }
    }
  }
}
