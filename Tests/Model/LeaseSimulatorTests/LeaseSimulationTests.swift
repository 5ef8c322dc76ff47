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

  @Test(arguments: SeededBug.allCases) func theLeaseSimulationDetectsEachInjectedBug(bug: SeededBug) {
    #expect(throws: LeaseViolation.self) {
      for seed in UInt64(1)...2000 { try LeaseSimulation(seed: seed, bug: bug).run() }
    }
  }
}
